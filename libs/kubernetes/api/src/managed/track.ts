// Updates managedFields on create, update and patch: the writer becomes the sole owner of the fields it added or
// changed. Called by the verbs after defaulting.
import type { Kind } from "../kinds/kind.ts";
import { conform } from "../decode/conform.ts";
import { jsonEqual } from "../object/json.ts";
import { formatApiVersion, type KubeObject } from "../object/kube-object.ts";
import type { ManagedFieldsEntry } from "../gen/meta-v1.ts";
import { compareFields } from "./compare.ts";
import { positionOfObject } from "./elements.ts";
import { differenceFields, isEmptyFieldSet, unionFields, withoutElements } from "./field-set.ts";
import { removeOwnership, type Manager, ownable, readManagers, sameManager, writeManagers } from "./managers.ts";

export type Writer = {
  /** The `fieldManager` parameter, or the manager of the user agent. */
  readonly manager: string;
  readonly subresource: string;
  /** Now in seconds precision. */
  readonly now: string;
  /** The entries that come with the object are stored as they are, which a second write could also achieve. */
  readonly keepsManagedFields?: boolean;
};

/** The object with managedFields as they are after this write; `old` is undefined on create. */
export function trackManagedFields(
  kind: Kind,
  object: KubeObject,
  old: KubeObject | undefined,
  writer: Writer,
): KubeObject {
  const given = object.metadata.managedFields;
  if (isReset(given) && writer.subresource === "") return withManagers(object, undefined);
  const useGiven = writer.subresource === "" && (given ?? []).length > 0;
  const before = readManagers(useGiven ? given : old?.metadata.managedFields);
  // Once its entries were cleared, an object is not tracked until it is applied.
  if (old !== undefined && before.length === 0) return withManagers(object, undefined);
  if (useGiven && writer.keepsManagedFields === true) return withManagers(object, writeManagers(before));
  const compared = compareFields(stripped(old ?? blank(kind)), stripped(object), positionOfObject(kind));
  const taken = ownable(compared.touched, writer.subresource, kind);
  // Fields that this subresource cannot remove keep their owners.
  const removable = ownable(compared.removed, writer.subresource, kind);
  const removed = writer.subresource === "status" ? withoutElements(removable, ["f:metadata"]) : removable;
  if (isEmptyFieldSet(taken) && isEmptyFieldSet(removed))
    return withManagers(object, before.length === 0 ? undefined : writeManagers(before));
  const self = {
    name: writer.manager,
    operation: "Update" as const,
    apiVersion: formatApiVersion(kind),
    subresource: writer.subresource,
  };
  const others = removeOwnership(
    removeOwnership(before, removed).filter((manager) => !sameManager(manager, self)),
    taken,
  );
  const own = before.find((manager) => sameManager(manager, self));
  const kept = own === undefined ? undefined : differenceFields(own.fields, removed);
  const mine: Manager[] = isEmptyFieldSet(taken)
    ? own === undefined || kept === undefined
      ? []
      : [{ ...own, fields: kept }]
    : [{ ...self, time: writer.now, fields: kept === undefined ? taken : unionFields(kept, taken) }];
  return withManagers(object, writeManagers([...others, ...mine]));
}

/** A single empty entry is a request to reset managedFields. */
function isReset(entries: readonly ManagedFieldsEntry[] | undefined): boolean {
  return entries !== undefined && entries.length === 1 && Object.keys(entries[0] as object).length === 0;
}

const blanks = new WeakMap<Kind, KubeObject>();

/** The zero object of the kind. */
function blank(kind: Kind): KubeObject {
  let known = blanks.get(kind);
  if (known === undefined) {
    const zero = kind.definition === undefined ? undefined : conform({}, kind.definition);
    known = { metadata: {}, ...(zero?.ok === true ? { ...zero.value, status: {} } : {}) } as KubeObject;
    blanks.set(kind, known);
  }
  return known;
}

/** The object without managedFields, which cannot be owned. */
export function stripped(object: KubeObject): KubeObject {
  const { managedFields: _managedFields, ...metadata } = object.metadata;
  return { ...object, metadata };
}

export function withManagers(object: KubeObject, managedFields: readonly ManagedFieldsEntry[] | undefined): KubeObject {
  const { managedFields: _given, ...metadata } = object.metadata;
  return {
    ...object,
    metadata: managedFields === undefined || managedFields.length === 0 ? metadata : { ...metadata, managedFields },
  };
}

/** Equal except for the timestamps in managedFields, so that repeating an apply is a no-op. */
export function sameButForTimes(a: KubeObject, b: KubeObject): boolean {
  return jsonEqual(stripped(a), stripped(b)) && jsonEqual(timelessManagers(a), timelessManagers(b));
}

function timelessManagers({ metadata }: KubeObject): readonly unknown[] {
  const name = ({ operation, manager, apiVersion, subresource }: ManagedFieldsEntry): string =>
    [operation, manager, apiVersion, subresource].join("/");
  // Entries are kept in the order of their times.
  const sorted = (metadata.managedFields ?? []).toSorted((a, b) => (name(a) < name(b) ? -1 : 1));
  return sorted.map(({ time: _time, ...entry }) => entry);
}
