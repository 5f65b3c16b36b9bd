// The objects that the tests of a reset use, and a client that writes and lists them.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock } from "@keelson/adapters/node";
import { type JsonObject, type JsonValue, listAt, textAt } from "@keelson/api";
import { ApiTransport } from "@keelson/control";
import type { TestCluster } from "@keelson/test-cluster";

export const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
export const webhooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

export function apiOf({ server, ca, token }: TestCluster): ApiTransport {
  const config = { servers: [server], ca, token, certificate: undefined, key: undefined, namespace: undefined };
  const options = { http: createNodeHttpClient(), clock: createNodeClock(), headers: {}, timeoutMs: 100_000 };
  return new ApiTransport(config, options);
}

export function definitionOf(kind: string): JsonObject {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema, subresources: { status: {} } }];
  return {
    metadata: { name: `${plural}.example.com` },
    spec: { group: "example.com", scope: "Namespaced", names: { plural, kind }, versions },
  };
}

export function deploymentOf(name: string, replicas: number): JsonObject {
  const labels = { app: name };
  const containers = [{ name: "app", image: "keelson.local/web:1" }];
  return {
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  };
}

export function serviceOf(name: string, { clusterIP = "", nodePort = 0 } = {}): JsonObject {
  return {
    metadata: { name },
    spec: { type: "NodePort", clusterIP, selector: { app: name }, ports: [{ port: 80, nodePort }] },
  };
}

/** Writes of the resources fail unless the webhook allows them. */
export function webhookOf(name: string, clientConfig: JsonObject, resources: readonly string[]): JsonObject {
  const rules = [{ apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources }];
  const settings = { admissionReviewVersions: ["v1"], sideEffects: "None", failurePolicy: "Fail", timeoutSeconds: 30 };
  return { metadata: { name }, webhooks: [{ name: `${name}.example.com`, clientConfig, rules, ...settings }] };
}

/** The paths of all collections that can be watched. */
export async function collectionsOf(api: ApiTransport): Promise<string[]> {
  const groups = listAt(await api.call("GET", "/apis"), "groups");
  const roots = ["/api/v1", ...groups.map((group) => `/apis/${textAt(group, "preferredVersion", "groupVersion")}`)];
  const paths = roots.map(async (root) =>
    listAt(await api.call("GET", root), "resources")
      .filter((resource) => listAt(resource, "verbs").includes("watch") && !root.includes("keelson.io"))
      .map((resource) => `${root}/${textAt(resource, "name")}`),
  );
  return (await Promise.all(paths)).flat();
}

export function nameOf(object: JsonValue): string {
  return `${textAt(object, "metadata", "namespace")}/${textAt(object, "metadata", "name")}`;
}

/** The objects by collection and name, without their resource versions: now, or exactly at a revision. */
export async function objectsIn(
  api: ApiTransport,
  collections: readonly string[],
  revision?: number,
): Promise<Record<string, unknown>> {
  const query = revision === undefined ? "" : `?resourceVersion=${revision}&resourceVersionMatch=Exact`;
  const objects: Record<string, unknown> = {};
  for (const path of collections) {
    for (const object of listAt(await api.call("GET", path + query), "items") as JsonObject[]) {
      const { resourceVersion: _, ...metadata } = object["metadata"] as JsonObject;
      objects[`${path} ${nameOf(object)}`] = { ...object, metadata };
    }
  }
  return objects;
}
