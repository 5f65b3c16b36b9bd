// Splits the values of custom resources into separately owned parts, according to the CRD's schema.
import type { JSONSchemaProps } from "../gen/apiextensions-v1.ts";
import type { JsonObject } from "../object/json.ts";
import { keyElement, type Part, type Parts, type SchemaPosition } from "./position.ts";

const metadata: SchemaPosition = { type: { of: "definition", name: "meta.v1.ObjectMeta" }, field: undefined };

/** The schema position of a whole custom resource. Without a schema, merging is deduced from the value. */
export function positionOfCustom(schema: JSONSchemaProps | undefined): SchemaPosition {
  return { type: undefined, field: undefined, schema: schema ?? {}, isRoot: true };
}

export function partsOfObject(value: JsonObject, schema: JSONSchemaProps, isRoot: boolean): Parts | undefined {
  if (schema["x-kubernetes-map-type"] === "atomic") return undefined;
  const { properties = {}, additionalProperties } = schema;
  const values = typeof additionalProperties === "object" ? additionalProperties : {};
  const items = new Map<string, Part>();
  for (const [name, inner] of Object.entries(value)) {
    if (inner === undefined) continue;
    const own = Object.hasOwn(properties, name) ? properties[name] : undefined;
    const isMetadata = name === "metadata" && (isRoot || schema["x-kubernetes-embedded-resource"] === true);
    items.set(`f:${name}`, { value: inner, position: isMetadata ? metadata : positionOf(own ?? values) });
  }
  return { kind: isRoot || Object.keys(properties).length > 0 ? "struct" : "map", items };
}

export function partsOfList(value: readonly unknown[], schema: JSONSchemaProps): Parts | undefined {
  const inner = schema.items === undefined || Array.isArray(schema.items) ? {} : (schema.items as JSONSchemaProps);
  const position = positionOf(inner);
  const keys = schema["x-kubernetes-list-map-keys"] ?? [];
  switch (schema["x-kubernetes-list-type"]) {
    case "set":
      return {
        kind: "set",
        items: new Map(value.map((item) => [`v:${JSON.stringify(item)}`, { value: item, position }])),
      };
    case "map": {
      // An applied item may leave out a key that has a default.
      const defaults = Object.fromEntries(keys.map((key) => [key, inner.properties?.[key]?.default]));
      const keyOf = (item: unknown): string => keyElement({ ...defaults, ...(item as object) }, keys);
      return { kind: "list", items: new Map(value.map((item) => [keyOf(item), { value: item, position }])) };
    }
    default:
      return undefined;
  }
}

function positionOf(schema: JSONSchemaProps): SchemaPosition {
  return { type: undefined, field: undefined, schema };
}
