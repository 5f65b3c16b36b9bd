// The definitions of the fixtures that are custom resources: their kinds, and their installation on a server.
import { setTimeout as sleep } from "node:timers/promises";
import type { CustomResourceDefinition, JsonObject, Kind } from "@keelson/api";
import { must } from "@keelson/base";
import { customKinds } from "@keelson/crd";
import { pathOf, type Request, type Send, type Target } from "./requests.ts";

const group = "custom.example.com";
const attemptsMax = 600;
const retryMs = 100;

function definitionOf(kind: string, version: JsonObject): CustomResourceDefinition {
  const plural = `${kind.toLowerCase()}s`;
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: "Namespaced",
      names: { kind, plural },
      versions: [{ name: "v1", served: true, storage: true, ...version }],
    },
  };
}

export function customKindOf(kind: string, version: JsonObject): Kind {
  const definition = definitionOf(kind, version);
  const conditions = ["NamesAccepted", "Established"].map((type) => ({ type, status: "True" }));
  const [served] = customKinds({ ...definition, status: { acceptedNames: definition.spec.names, conditions } });
  return must(served, "an established definition has a kind");
}

/** Creates the definition, and waits until its resource is served. */
export async function define(send: Send, target: Target, version: JsonObject): Promise<void> {
  await apply(send, definitionOf(target.kind.kind, version));
  await awaitCode(send, { method: "GET", path: pathOf(target) }, 200);
}

/** Replaces the version, and waits until a new object like `base` is rejected. */
export async function tighten(
  send: Send,
  target: Target,
  { version, base }: { version: JsonObject; base: JsonObject },
): Promise<void> {
  await apply(send, definitionOf(target.kind.kind, version));
  const body = JSON.stringify({ ...base, metadata: { name: "probe" } });
  await awaitCode(
    send,
    { method: "POST", path: `${pathOf(target)}?dryRun=All`, contentType: "application/json", body },
    422,
  );
}

async function apply(send: Send, definition: CustomResourceDefinition): Promise<void> {
  const path = `/apis/${definition.apiVersion}/customresourcedefinitions/${definition.metadata.name}?fieldManager=parity`;
  const contentType = "application/apply-patch+yaml";
  const { code, body } = await send({ method: "PATCH", path, contentType, body: JSON.stringify(definition) });
  if (code >= 300) throw new Error(`${definition.metadata.name} is rejected: ${JSON.stringify(body)}`);
}

async function awaitCode(send: Send, request: Request, code: number): Promise<void> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    // Upstream's 404 for a resource that it does not serve yet is not JSON.
    if ((await send(request).catch(() => undefined))?.code === code) return;
    await sleep(retryMs);
  }
  throw new Error(`${request.method} ${request.path} never returned ${code}`);
}
