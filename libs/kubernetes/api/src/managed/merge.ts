// The two steps of an apply: merging a configuration into the live object, and pruning fields that the same manager
// applied earlier and that no manager owns any more.
import { draftOf, emptyObject, isJsonObject } from "../object/json.ts";
import { elementOf, partsOf, type SchemaPosition, positionOfObject } from "./elements.ts";
import { emptyFieldSet, type FieldSet, isEmptyFieldSet } from "./field-set.ts";

/** Merges `configured` into an object of the definition. Lists are merged by key, and nothing is removed. */
export function applyFields(object: unknown, configured: unknown, definition: string | undefined): unknown {
  return mergeConfigured(object, configured, positionOfObject({ definition }));
}

/** The live value with every configured part replaced. */
export function mergeConfigured(live: unknown, configured: unknown, position: SchemaPosition): unknown {
  const [old, wanted] = [partsOf(live, position), partsOf(configured, position)];
  if (wanted === undefined || old === undefined) return draftOf(configured);
  if (wanted.kind === "list" || wanted.kind === "set") {
    const said = [...wanted.items].map(([element, part]) =>
      mergeConfigured(old.items.get(element)?.value, part.value, part.position),
    );
    // Items that are not configured keep their order, even if duplicated. The configured ones keep theirs: each time the
    // live list reaches the next one that it already has, all up to that one are inserted.
    const anchors = [...wanted.items.keys()].flatMap((element, index) =>
      old.items.has(element) ? [{ element, index }] : [],
    );
    const out: unknown[] = [];
    let reached = 0;
    let next = 0;
    for (const item of live as readonly unknown[]) {
      const element = elementOf(item, wanted.kind, position);
      const anchor = anchors[reached];
      if (!wanted.items.has(element)) out.push(draftOf(item));
      else if (element === anchor?.element) {
        while (next <= anchor.index) out.push(said[next++]);
        reached++;
      }
    }
    return [...out, ...said.slice(next)];
  }
  const out = emptyObject();
  for (const [name, value] of Object.entries(live as object)) out[name] = draftOf(value as unknown);
  for (const [element, part] of wanted.items) {
    const name = element.slice(2);
    out[name] = part.value === null ? null : mergeConfigured(out[name], part.value, part.position);
  }
  return out;
}

/** `value` without the parts in `previous` that no manager owns now. */
export function pruneUnowned(value: unknown, previous: FieldSet, owned: FieldSet, position: SchemaPosition): unknown {
  const parts = partsOf(value, position);
  if (parts === undefined) return value;
  const keep = (element: string): boolean => {
    const before = previous.children.get(element);
    if (before === undefined) return true;
    // An unowned part is removed together with the defaults inside it. Owning a field inside an item of a list or map
    // does not keep that item.
    const now = owned.children.get(element) ?? emptyFieldSet;
    return parts.kind !== "struct" && before.self ? now.self : !isEmptyFieldSet(now);
  };
  const inner = (element: string, item: unknown, itemPosition: SchemaPosition): unknown => {
    const before = previous.children.get(element);
    return before === undefined
      ? item
      : pruneUnowned(item, before, owned.children.get(element) ?? emptyFieldSet, itemPosition);
  };
  if (Array.isArray(value)) {
    const named = value.map((item: unknown) => ({ element: elementOf(item, parts.kind, position), item }));
    return named
      .filter(({ element }) => keep(element))
      .map(({ element, item }) => inner(element, item, parts.items.get(element)?.position ?? position));
  }
  const out = emptyObject();
  for (const [name, item] of Object.entries(value as object)) {
    const element = `f:${name}`;
    const part = parts.items.get(element);
    if (part === undefined || !previous.children.has(element)) {
      out[name] = item;
      continue;
    }
    if (!keep(element)) continue;
    const pruned = inner(element, item, part.position);
    const emptied =
      isEmptied(pruned) && !isEmptied(item) && isEmptyFieldSet(owned.children.get(element) ?? emptyFieldSet);
    if (!emptied) out[name] = pruned;
  }
  return out;
}

function isEmptied(value: unknown): boolean {
  return Array.isArray(value) ? value.length === 0 : isJsonObject(value) && Object.keys(value).length === 0;
}
