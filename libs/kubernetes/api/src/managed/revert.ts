// Takes back what one write did to metadata.managedFields, in a later version of the object. It needs no schema, because
// that of a past custom resource may be gone: a field set says by itself how to find each of its paths in a value.
import type { ManagedFieldsEntry } from "../gen/meta-v1.ts";
import { parseExactJson } from "../object/int64.ts";
import { isJsonObject, jsonEqual } from "../object/json.ts";
import { differenceFields, emptyFieldSet, fieldSet, type FieldSet, unionFields } from "./field-set.ts";
import { type Manager, readManagers, sameManager, writeManagers } from "./managers.ts";
import { keyElement } from "./position.ts";

type Entries = readonly ManagedFieldsEntry[];

/** The entries before and after the write that is taken back, and those that the object has now. */
export type ManagerVersions = { readonly before: Entries; readonly after: Entries; readonly current: Entries };

/** The object before the write, as it is now, and with the values of the write taken back. */
export type ValueVersions = { readonly before: unknown; readonly current: unknown; readonly reverted: unknown };

/**
 * The entries for the reverted object. A field whose value returns gets the owners that it had before the write. Other
 * fields lose only the owners that the write gave them. The owners of the status stay as they are.
 */
export function revertManagers(entries: ManagerVersions, values: ValueVersions): ManagedFieldsEntry[] {
  const [before, after, current] = [entries.before, entries.after, entries.current].map(readManagers) as [
    Manager[],
    Manager[],
    Manager[],
  ];
  const returning = before.filter((one) => one.subresource !== "status" && !current.some((it) => sameManager(it, one)));
  const managers = [...current, ...returning].map((manager) => {
    if (manager.subresource === "status") return manager;
    const fieldsIn = (list: readonly Manager[]): FieldSet =>
      list.find((one) => sameManager(one, manager))?.fields ?? emptyFieldSet;
    const [had, got, has] = [fieldsIn(before), fieldsIn(after), fieldsIn(current)];
    const earlier = { ...values, source: values.before };
    const fields = [
      select(differenceFields(has, differenceFields(got, had)), { ...values, source: values.current }, "unchanged"),
      select(differenceFields(had, got), earlier, "unchanged"),
      select(had, earlier, "changed"),
    ].reduce(unionFields);
    return { ...manager, fields };
  });
  return writeManagers(managers);
}

/** `source` is the version that the set comes from. */
type Values = Omit<ValueVersions, "before"> & { readonly source: unknown };

/** The paths that the revert changes, or leaves as they are, apart from those that are gone from the reverted object. */
function select(set: FieldSet, { source, current, reverted }: Values, wanted: "changed" | "unchanged"): FieldSet {
  // A manager that applies an empty list owns a field that is not stored.
  if (reverted === undefined) return source === undefined && wanted === "unchanged" ? set : emptyFieldSet;
  const isChanged = current === undefined || (set.children.size === 0 && !jsonEqual(current, reverted));
  const children = [...set.children].map(([element, child]) => {
    const part = (value: unknown): unknown => partOf(value, element);
    const values = { source: part(source), current: part(current), reverted: part(reverted) };
    return [element, select(child, values, wanted)] as const;
  });
  return fieldSet(set.self && isChanged === (wanted === "changed"), children);
}

function partOf(value: unknown, element: string): unknown {
  const rest = element.slice(2);
  if (element.startsWith("f:")) return isJsonObject(value) && Object.hasOwn(value, rest) ? value[rest] : undefined;
  if (!Array.isArray(value)) return undefined;
  if (element.startsWith("v:")) return value.find((item) => JSON.stringify(item) === rest);
  const keys = keysIn(rest);
  return value.find((item) => keyElement(item, keys) === element);
}

function keysIn(json: string): readonly string[] {
  try {
    const parsed = parseExactJson(json);
    return isJsonObject(parsed) ? Object.keys(parsed) : [];
  } catch {
    return []; // any client can write managedFields, and such an element matches no item
  }
}
