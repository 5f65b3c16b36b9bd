// Splits a value into separately owned parts: the fields of a struct, the keys of a map, and the items of a keyed list
// or set. Scalars and atomic values have no parts. Shared by tracking, merging and pruning.
import type { Kind } from "../kinds/kind.ts";
import { isJsonObject } from "../object/json.ts";
import { type Definition, type FieldSchema, findDefinition, type ValueType } from "../schema/schema.ts";
import { keyElement, type Part, type PartKind, type Parts, type SchemaPosition, unknownPosition } from "./position.ts";
import { partsOfList, partsOfObject, positionOfCustom } from "./schema-parts.ts";

export type { Part, SchemaPosition } from "./position.ts";

/** The schema position of a whole object. */
export function positionOfObject({ definition, custom }: Pick<Kind, "definition" | "custom">): SchemaPosition {
  if (definition !== undefined) return { type: { of: "definition", name: definition }, field: undefined };
  return custom === undefined ? unknownPosition : positionOfCustom(custom.schema);
}

/** The parts of a value; undefined when it is owned as a whole. */
export function partsOf(value: unknown, { type, field, schema: custom, isRoot }: SchemaPosition): Parts | undefined {
  if (custom !== undefined) {
    if (Array.isArray(value)) return partsOfList(value, custom);
    return isJsonObject(value) ? partsOfObject(value, custom, isRoot === true) : undefined;
  }
  if (Array.isArray(value)) return listParts(value, type, field);
  if (!isJsonObject(value) || field?.mapType === "atomic") return undefined;
  if (type === undefined)
    return {
      kind: "map",
      items: new Map(
        Object.entries(value).map(([key, inner]) => [`f:${key}`, { value: inner, position: unknownPosition }]),
      ),
    };
  if (type.of === "map")
    return {
      kind: "map",
      items: new Map(
        Object.entries(value).map(([key, inner]) => [
          `f:${key}`,
          { value: inner, position: { type: type.item, field: undefined } },
        ]),
      ),
    };
  const schema = type.of === "definition" ? findDefinition(type.name) : undefined;
  if (schema?.fields === undefined || schema.mapType === "atomic") return undefined;
  const items = new Map<string, Part>();
  const fields = fieldsOf(schema);
  for (const name of Object.keys(value)) {
    const inner = value[name];
    const own = fields.get(name);
    if (own !== undefined && inner !== undefined) items.set(own.element, { value: inner, position: own.position });
  }
  return { kind: "struct", items };
}

type StructField = { readonly element: string; readonly position: SchemaPosition };

const structFields = new WeakMap<Definition, ReadonlyMap<string, StructField>>();

/** The path elements and positions of a struct's fields, which are the same for every object. */
function fieldsOf(schema: Definition): ReadonlyMap<string, StructField> {
  let known = structFields.get(schema);
  if (known === undefined) {
    const named = [...(schema.fields ?? [])].map(([name, field]): [string, StructField] => [
      name,
      { element: `f:${name}`, position: { type: field.type, field } },
    ]);
    known = new Map(named);
    structFields.set(schema, known);
  }
  return known;
}

function listParts(
  value: readonly unknown[],
  type: ValueType | undefined,
  field: FieldSchema | undefined,
): Parts | undefined {
  if (field === undefined || type?.of !== "list") return undefined;
  const position: SchemaPosition = { type: type.item, field: undefined };
  if (field.listType === "set")
    return {
      kind: "set",
      items: new Map(value.map((item) => [`v:${JSON.stringify(item)}`, { value: item, position }])),
    };
  if (field.listType !== "map") return undefined;
  return {
    kind: "list",
    items: new Map(value.map((item) => [keyElement(item, field.listMapKeys), { value: item, position }])),
  };
}

/** The path element of an item in a keyed list or set. */
export function elementOf(item: unknown, kind: PartKind, position: SchemaPosition): string {
  if (kind === "set") return `v:${JSON.stringify(item)}`;
  return keyElement(item, position.schema?.["x-kubernetes-list-map-keys"] ?? position.field?.listMapKeys ?? []);
}

/** Finds items in the keyed lists and sets of a configuration that are ambiguous: duplicates, and those without a key. */
export function repeatedIn(value: unknown, position: SchemaPosition, path = ""): string | undefined {
  const parts = partsOf(value, position);
  if (parts === undefined) return repeatedInAtomic(value, position, path);
  const keyless = parts.kind === "list" ? parts.items.get(elementOf({}, "list", position)) : undefined;
  if (keyless !== undefined && !hasDefaultKey(keyless.position, position))
    return `${path}: associative list with keys has an element that omits all key fields`;
  if (Array.isArray(value) && parts.items.size < value.length) {
    const seen = new Set<string>();
    const names = value.map((item) => elementOf(item, parts.kind, position));
    const twice = names.find((name) => seen.size === seen.add(name).size) ?? "";
    return `${path}: duplicate entries for key ${twice.slice(2)}`;
  }
  for (const [element, part] of parts.items) {
    const name = element.startsWith("f:") ? `.${element.slice(2)}` : `[${element.slice(2)}]`;
    const found = repeatedIn(part.value, part.position, path + name);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** A list that is owned as a whole may still contain keyed lists and sets. */
function repeatedInAtomic(value: unknown, { type }: SchemaPosition, path: string): string | undefined {
  if (!Array.isArray(value) || type?.of !== "list" || type.item.of !== "definition") return undefined;
  for (const [index, item] of value.entries()) {
    const found = repeatedIn(item, { type: type.item, field: undefined }, `${path}[${index}]`);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** In upstream's schemas a field that is always written, and the name of a local reference, default to their zero value. */
function hasDefaultKey(item: SchemaPosition, list: SchemaPosition): boolean {
  const keys = list.schema?.["x-kubernetes-list-map-keys"];
  if (keys !== undefined) return keys.some((key) => item.schema?.properties?.[key]?.default !== undefined);
  const schema = item.type?.of === "definition" ? findDefinition(item.type.name) : undefined;
  if (schema === undefined || schema.name === "core.v1.LocalObjectReference") return true;
  return (list.field?.listMapKeys ?? []).some((key) => schema.fields?.get(key)?.always === true);
}
