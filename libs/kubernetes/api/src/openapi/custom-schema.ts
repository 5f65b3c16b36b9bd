// The OpenAPI schemas of a custom resource and its list. Constructs that v2 cannot express are omitted, so that clients
// accept everything that the server accepts.
import { isJsonObject } from "../object/json.ts";
import { gvkOf, type Kind } from "../kinds/kind.ts";
import { type OpenApiVersion, partOf } from "./schema-document.ts";

type Json = Record<string, unknown>;

/** Component name of a custom resource: reversed group, version, kind. */
export function customName({ group, version, kind }: { group: string; version: string; kind: string }): string {
  return [...group.split(".").reverse(), version, kind].join(".");
}

const apiVersion = {
  type: "string",
  description:
    "APIVersion defines the versioned schema of this representation of an object. Servers should convert recognized schemas to the latest internal value, and may reject unrecognized values.",
};
const kindField = {
  type: "string",
  description: "Kind is a string value representing the REST resource this object represents. In CamelCase.",
};

/** By component name; empty for built-in kinds. */
export function customSchemas(kind: Kind, version: OpenApiVersion): Readonly<Record<string, Json>> {
  if (kind.custom === undefined) return {};
  const prefix = version === 2 ? "#/definitions/" : "#/components/schemas/";
  const name = customName(kind);
  const whole = (kind.custom.schema ?? { "x-kubernetes-preserve-unknown-fields": true }) as Json;
  const listKind = { ...gvkOf(kind), kind: kind.listKind };
  return {
    [name]: { ...wholeSchema(whole, version), "x-kubernetes-group-version-kind": [gvkOf(kind)] },
    [customName(listKind)]: {
      type: "object",
      description: `${kind.listKind} is a list of ${kind.kind}`,
      required: ["items"],
      properties: {
        apiVersion,
        items: { type: "array", items: { $ref: prefix + name }, description: `List of ${kind.resource}.` },
        kind: kindField,
        metadata: { ...partOf("meta.v1.ListMeta", version), description: "Standard list metadata." },
      },
      "x-kubernetes-group-version-kind": [listKind],
    },
  };
}

function wholeSchema(said: Json, version: OpenApiVersion): Json {
  // If any field were listed, v2 clients would reject the others.
  if (version === 2 && said["x-kubernetes-preserve-unknown-fields"] === true) return { type: "object" };
  const schema = version === 2 ? simplified(said) : said;
  const properties = isJsonObject(schema["properties"]) ? schema["properties"] : {};
  const metadata = { ...partOf("meta.v1.ObjectMeta", version), description: "Standard object's metadata." };
  return { ...schema, type: "object", properties: { ...properties, apiVersion, kind: kindField, metadata } };
}

const notInVersion2: ReadonlySet<string> = new Set(["anyOf", "oneOf", "allOf", "not", "nullable", "default"]);

function simplified(schema: Json): Json {
  // v2 clients reject nulls, a second type and undeclared fields unless the schema is empty.
  const isFree = schema["x-kubernetes-preserve-unknown-fields"] === true || schema["nullable"] === true;
  const out: Json = {};
  for (const [name, value] of Object.entries(schema)) {
    if (notInVersion2.has(name) || (isFree && (name === "type" || name === "properties" || name === "items"))) continue;
    if (name === "properties" && isJsonObject(value))
      out[name] = Object.fromEntries(
        Object.entries(value).map(([field, inner]) => [field, isJsonObject(inner) ? simplified(inner) : inner]),
      );
    else if ((name === "items" || name === "additionalProperties") && isJsonObject(value))
      out[name] = simplified(value);
    else out[name] = value;
  }
  return out;
}
