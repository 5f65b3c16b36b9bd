// Builds the schema table from a release's OpenAPI document (without descriptions) and its protobuf messages.
import { shortName, unstable } from "./short-names.ts";
import type { Messages } from "./message-facts.ts";

/** Lists that get a default when they are absent, and are rejected when they are empty. */
const emptyIsNotAbsent: ReadonlySet<string> = new Set(["autoscaling.v2.HPAScalingRules.policies"]);

/** The subset of an OpenAPI v2 schema that is imported. */
type Schema = {
  readonly $ref?: string;
  readonly type?: string;
  readonly format?: string;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly "x-kubernetes-group-version-kind"?: readonly {
    readonly group: string;
    readonly version: string;
    readonly kind: string;
  }[];
  readonly "x-kubernetes-list-type"?: string;
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-map-type"?: string;
  readonly "x-kubernetes-patch-merge-key"?: string;
  readonly "x-kubernetes-patch-strategy"?: string;
};
export type Definitions = Readonly<Record<string, Schema>>;

/** The disabled feature gate that a field depends on, if any. */
type GateOf = (definition: string, json: string) => string | undefined;

export function readDefinitions(definitions: Definitions, messages: Messages, gateOf: GateOf): Record<string, unknown> {
  const needed = new Set<string>();
  for (const name of Object.keys(definitions)) if (!unstable.test(name)) addNeeded(name, definitions, needed);
  const out: Record<string, unknown> = {};
  for (const [name, schema] of Object.entries(definitions))
    if (needed.has(name)) out[shortName(name)] = definition(shortName(name), schema, messages, gateOf);
  return out;
}

/** Stable definitions may reference unstable ones. */
function addNeeded(name: string, definitions: Definitions, needed: Set<string>): void {
  if (needed.has(name)) return;
  needed.add(name);
  for (const [, part = ""] of JSON.stringify(definitions[name]).matchAll(/"#\/definitions\/([^"]+)"/g))
    addNeeded(part, definitions, needed);
}

function definition(name: string, schema: Schema, messages: Messages, gateOf: GateOf): unknown {
  const out: Record<string, unknown> = {};
  const [gvk, ...more] = schema["x-kubernetes-group-version-kind"] ?? [];
  if (gvk !== undefined && more.length === 0) out["gvk"] = [gvk.group, gvk.version, gvk.kind];
  if (gvk !== undefined && more.length > 0) out["everywhere"] = gvk.kind;
  if (schema["x-kubernetes-map-type"] !== undefined) out["map"] = schema["x-kubernetes-map-type"];
  if (schema.required !== undefined) out["required"] = schema.required;
  if (schema.properties === undefined) {
    out["type"] = schema.type ?? "any";
    if (schema.format !== undefined) out["format"] = schema.format;
    return out;
  }
  const flags = flagsOf(name, messages);
  const fields: Record<string, unknown> = {};
  for (const [json, value] of Object.entries(schema.properties)) {
    const struct = isStruct(fieldType(value));
    const kept = struct && (json === "spec" || (json === "metadata" && out["gvk"] !== undefined));
    const required = schema.required?.includes(json) === true;
    const mark = emptyIsNotAbsent.has(`${name}.${json}`) ? "" : markOf(flags?.get(json), { struct, kept, required });
    fields[json] = marked(field(value, gateOf(name, json)), mark);
  }
  out["fields"] = fields;
  return out;
}

/**
 * The suffix of a type: `?` means omitted when zero, `!` always present (zero if not given), and `~` a struct held by
 * value. `flags` are those of the protobuf field, and are absent for a definition without a message.
 */
function markOf(
  flags: number | undefined,
  { struct, kept, required }: { readonly struct: boolean; readonly kept: boolean; readonly required: boolean },
): string {
  if (flags === undefined) return required || kept ? "!" : "";
  const [repeated, pointer, omitted] = [1, 2, 8].map((flag) => (flags & flag) !== 0);
  if (pointer) return "";
  if (omitted) return repeated || !struct ? "?" : required || kept ? "!" : "~";
  return "!";
}

/** JSON name → flags; inlined members count as the parent's. Undefined for a definition without a message. */
function flagsOf(name: string, messages: Messages): ReadonlyMap<string, number> | undefined {
  const message = messages[name];
  if (message === undefined) return undefined;
  return new Map(
    Object.values(message).flatMap(([json, type, flags]) =>
      (flags & 4) !== 0 ? [...(flagsOf(type, messages) ?? [])] : [[json, flags] as const],
    ),
  );
}

/** Quantities and times count as structs too. */
function isStruct(type: string): boolean {
  return /^[a-z]/.test(type) && type.includes(".");
}

function fieldType(schema: Schema): string {
  if (schema.$ref !== undefined) return shortName(schema.$ref.replace("#/definitions/", ""));
  if (schema.items !== undefined && schema.format === undefined) return `[]${fieldType(schema.items)}`;
  if (schema.additionalProperties !== undefined) return `{}${fieldType(schema.additionalProperties)}`;
  if (schema.format === "byte") return "bytes";
  return (schema.type === "integer" ? schema.format : undefined) ?? schema.type ?? "object";
}

function field(schema: Schema, gate: string | undefined): unknown {
  const extra: Record<string, unknown> = {};
  const listType = schema["x-kubernetes-list-type"];
  if (listType !== undefined && fieldType(schema).startsWith("[]")) extra["list"] = listType;
  if (schema["x-kubernetes-list-map-keys"] !== undefined) extra["keys"] = schema["x-kubernetes-list-map-keys"];
  if (schema["x-kubernetes-map-type"] !== undefined) extra["map"] = schema["x-kubernetes-map-type"];
  if (schema["x-kubernetes-patch-merge-key"] !== undefined) extra["merge"] = schema["x-kubernetes-patch-merge-key"];
  if (schema["x-kubernetes-patch-strategy"] !== undefined) extra["patch"] = schema["x-kubernetes-patch-strategy"];
  if (gate !== undefined) extra["gate"] = gate;
  const type = fieldType(schema);
  return Object.keys(extra).length === 0 ? type : [type, extra];
}

function marked(value: unknown, mark: string): unknown {
  return typeof value === "string" ? value + mark : [(value as [string])[0] + mark, (value as unknown[])[1]];
}
