// The objects that the interfaces are timed on. `version` changes an object's content, and its label `turn`.
import type { JsonObject } from "@keelson/api";

const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, i) => make(i));

export function deployment(name: string, version: number, variables = 2, replicas = 1): JsonObject {
  const labels = { app: name };
  const env = times(variables, (i) => ({ name: `SETTING_${i}`, value: `${version}.${i}` }));
  const containers = [{ name: "app", image: `registry.example.org/${name}:1`, env }];
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  };
}

export function configMap(name: string, version: number, keys: number): JsonObject {
  const data = Object.fromEntries(times(keys, (i) => [`key-${i}`, `value ${version} of key ${i}`]));
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, labels: { turn: `t${version}` } }, data };
}

export function secret(index: number): JsonObject {
  const stringData = { password: `secret ${index} `.repeat(50) };
  return { apiVersion: "v1", kind: "Secret", metadata: { name: `secret-${index}` }, stringData };
}

export function service(index: number): JsonObject {
  const spec = { selector: { app: `app-${index}` }, ports: [{ port: 80 }] };
  return { apiVersion: "v1", kind: "Service", metadata: { name: `service-${index}` }, spec };
}

export function roleBinding(index: number): JsonObject {
  return {
    metadata: { name: `binding-${index}` },
    subjects: [{ kind: "User", name: `user-${index}` }],
    roleRef: { kind: "ClusterRole", name: "system:aggregate-to-view" },
  };
}

export function widget(index: number, version = 0, items = 3): JsonObject {
  const parts = times(items, (i) => ({ name: `part-${i}`, weight: version + i }));
  return { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: `widget-${index}` }, spec: { parts } };
}

const part = {
  type: "object",
  required: ["name"],
  properties: { name: { type: "string", maxLength: 63 }, weight: { type: "integer" } },
  "x-kubernetes-validations": [{ rule: "self.weight >= 0" }],
};
const parts = {
  type: "array",
  maxItems: 1_000,
  items: part,
  "x-kubernetes-list-type": "map",
  "x-kubernetes-list-map-keys": ["name"],
};
const openAPIV3Schema = { type: "object", properties: { spec: { type: "object", properties: { parts } } } };

export const widgetDefinition = {
  metadata: { name: "widgets.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "widgets", kind: "Widget" },
    versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema } }],
  },
};
