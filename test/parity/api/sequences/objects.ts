// The objects that sequences start from.
import type { JsonObject } from "@keelson/api";
import { edited, parsePath } from "../edits.ts";
import type { Session } from "./session.ts";

export const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
export const otherUid = "00000000-0000-0000-0000-000000000001";

/** A copy with values at the given paths; undefined removes. */
export function changed(
  object: JsonObject,
  values: Readonly<Record<string, JsonObject[string] | undefined>>,
): JsonObject {
  return edited(
    object,
    Object.entries(values).map(([path, value]) => ({ path: parsePath(path), value })),
  );
}

export const configMap: JsonObject = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" }, data: { x: "1" } };

const podSpec = { containers: [{ name: "main", image: "image" }] };

export const pod: JsonObject = { apiVersion: "v1", kind: "Pod", metadata: { name: "a" }, spec: podSpec };

export const deployment: JsonObject = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "a" },
  spec: { selector: { matchLabels: { app: "a" } }, template: { metadata: { labels: { app: "a" } }, spec: podSpec } },
};

export const service: JsonObject = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "a" },
  spec: { ports: [{ port: 80 }] },
};

const text = { type: "string" };
const integer = { type: "integer" };
const keyedList = {
  type: "array",
  "x-kubernetes-list-type": "map",
  "x-kubernetes-list-map-keys": ["name"],
  items: { type: "object", required: ["name"], properties: { name: text, value: text } },
};

export const widgetVersion = {
  subresources: { status: {}, scale: { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas" } },
  schema: {
    openAPIV3Schema: {
      type: "object",
      properties: {
        spec: {
          type: "object",
          properties: {
            replicas: integer,
            size: { ...text, default: "small" },
            colour: text,
            parts: keyedList,
            settings: { type: "object", additionalProperties: text },
            nested: { type: "object", properties: { a: text, b: text } },
            values: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
          },
        },
        status: { type: "object", properties: { replicas: integer, phase: text, parts: keyedList } },
      },
    },
  },
};

export type Widgets = {
  readonly definition: string;
  readonly path: string;
  readonly widget: JsonObject;
};

/** Defines the kind Widget in a group of the sequence's own, in the versions v1 and v2. `more` edits the version. */
export async function defineWidgets(session: Session, more: JsonObject = {}): Promise<Widgets> {
  const group = `${session.namespace}.example.com`;
  const version = { ...changed(widgetVersion, more), served: true };
  await session.prepare("POST", definitions, {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `widgets.${group}` },
    spec: {
      group,
      scope: "Namespaced",
      names: { kind: "Widget", plural: "widgets" },
      versions: [
        { ...version, name: "v1", storage: true },
        { ...version, name: "v2", storage: false },
      ],
    },
  });
  const path = session.path(`${group}/v1`, "widgets");
  await session.until(({ code }) => code === 200, "GET", path);
  const widget = { apiVersion: `${group}/v1`, kind: "Widget", metadata: { name: "a" }, spec: { colour: "red" } };
  return { definition: `${definitions}/widgets.${group}`, path, widget };
}
