// Computes the paths that a write added, changed or removed, and the paths that a configuration specifies.
import { isZero } from "../decode/conform.ts";
import { jsonEqual } from "../object/json.ts";
import { partsOf, type Part, type SchemaPosition } from "./elements.ts";
import { emptyFieldSet, fieldSet, type FieldSet, isEmptyFieldSet, ownedLeaf, unionFields } from "./field-set.ts";

/** Paths that exist only after the write or hold another value, and paths that are gone. */
export type Comparison = { readonly touched: FieldSet; readonly removed: FieldSet };

const unchanged: Comparison = { touched: emptyFieldSet, removed: emptyFieldSet };

/** Compares two values at the same schema position. */
export function compareFields(before: unknown, after: unknown, position: SchemaPosition): Comparison {
  // Most of an object is unchanged, and comparing values is far cheaper than splitting them into parts.
  if (jsonEqual(before, after)) return unchanged;
  const [old, now] = [partsOf(before, position), partsOf(after, position)];
  if (old === undefined || now === undefined) {
    const below = now === undefined ? emptyFieldSet : allPaths({ value: after, position });
    return { touched: unionFields(ownedLeaf, below), removed: emptyFieldSet };
  }
  const touched: [string, FieldSet][] = [];
  const removed: [string, FieldSet][] = [];
  for (const [element, part] of now.items) {
    const previous = old.items.get(element);
    if (previous === undefined) {
      // An empty value equals an absent one if the field is omitted when empty.
      if (part.position.field?.dropZero !== true || !isZero(part.value)) touched.push([element, allPaths(part)]);
    } else {
      const inner = compareFields(previous.value, part.value, part.position);
      if (inner === unchanged) continue;
      touched.push([element, inner.touched]);
      removed.push([element, inner.removed]);
    }
  }
  for (const [element, part] of old.items) if (!now.items.has(element)) removed.push([element, allPaths(part)]);
  return { touched: fieldSet(false, touched), removed: fieldSet(false, removed) };
}

/** All paths of a new part. Structs held by value count only through their fields. */
function allPaths({ value, position }: Part): FieldSet {
  if (typeof value !== "object") return ownedLeaf;
  const parts = partsOf(value, position);
  if (parts === undefined || parts.items.size === 0) return ownedLeaf;
  const children = new Map<string, FieldSet>();
  for (const [element, part] of parts.items) {
    const paths = allPaths(part);
    if (!isEmptyFieldSet(paths)) children.set(element, paths);
  }
  return { self: position.field?.byValue !== true, children };
}

/** The paths that a configuration specifies: its leaves, map keys and list items. */
export function configuredFields(value: unknown, position: SchemaPosition): FieldSet {
  const parts = partsOf(value, position);
  if (parts === undefined) return ownedLeaf;
  const children = [...parts.items].map(([element, part]) => {
    const inner = configuredFields(part.value, part.position);
    // An empty keyed list or set specifies nothing, unlike an empty map.
    const own = parts.kind !== "struct" || (isEmptyFieldSet(inner) && !Array.isArray(part.value));
    return [element, own ? unionFields(ownedLeaf, inner) : inner] as const;
  });
  return fieldSet(false, children);
}
