// An extension API server with one kind. To the aggregator it behaves like upstream's sample API server.
import type { V1ConfigMap } from "@kubernetes/client-node";
import { type Answer, type Asked, type HttpsServer, serveHttps } from "./https-server.ts";
import type { TestContext } from "./test-context.ts";

export const sample = {
  group: "wardle.example.com",
  version: "v1alpha1",
  plural: "flunders",
  kind: "Flunder",
} as const;
export const samplePath = `/apis/${sample.group}/${sample.version}`;

const apiVersion = `${sample.group}/${sample.version}`;
const verbs = ["create", "delete", "deletecollection", "get", "list"];

type Flunder = { readonly metadata: { readonly name: string }; readonly [field: string]: unknown };

/** Accepts only requests that have the front proxy's client certificate and name a user. */
export async function startSampleApi(context: TestContext, name: string): Promise<HttpsServer> {
  const { data } = await context.read<V1ConfigMap>(
    "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication",
  );
  const clients = data?.["requestheader-client-ca-file"] as string;
  const allowedNames = JSON.parse(data?.["requestheader-allowed-names"] ?? "[]") as readonly string[];
  const stored = new Map<string, Flunder>();
  const answer = (asked: Asked): Answer => {
    const isProxy = asked.client !== undefined && (allowedNames.length === 0 || allowedNames.includes(asked.client));
    if (!isProxy || asked.headers["x-remote-user"] === undefined) return status(401, "Unauthorized");
    return answerTo(asked, stored);
  };
  return serveHttps(context, answer, { name, clients });
}

function answerTo({ method, path, body }: Asked, stored: Map<string, Flunder>): Answer {
  if (path === samplePath) {
    const { plural, kind } = sample;
    const resources = [{ name: plural, singularName: "flunder", namespaced: true, kind, verbs }];
    return { body: { kind: "APIResourceList", apiVersion: "v1", groupVersion: apiVersion, resources } };
  }
  const [, folder, name] = /^(.*\/namespaces\/[^/]+\/flunders)(?:\/([^/]+))?$/.exec(path) ?? [];
  if (folder === undefined || !folder.startsWith(`${samplePath}/`)) return status(404, "NotFound");
  const below = [...stored].filter(([key]) => key.startsWith(`${folder}/`));
  if (name === undefined) {
    if (method === "POST") {
      const { metadata, ...rest } = body as Flunder;
      const created = { ...rest, apiVersion, kind: sample.kind, metadata };
      stored.set(`${folder}/${metadata.name}`, created);
      return { status: 201, body: created };
    }
    if (method === "DELETE") for (const [key] of below) stored.delete(key);
    const items = method === "DELETE" ? [] : below.map(([, flunder]) => flunder);
    return { body: { apiVersion, kind: `${sample.kind}List`, metadata: { resourceVersion: "1" }, items } };
  }
  const found = stored.get(path);
  if (found === undefined) return status(404, "NotFound");
  if (method === "DELETE") stored.delete(path);
  return { body: found };
}

function status(code: number, reason: string): Answer {
  return { status: code, body: { kind: "Status", apiVersion: "v1", status: "Failure", code, reason, message: reason } };
}
