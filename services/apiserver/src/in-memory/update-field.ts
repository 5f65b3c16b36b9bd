// The update of one top-level field by a trusted caller in the same process. It encodes no request and no response, and skips
// defaults, admission and managedFields. A status is not validated either.
import { conform, jsonEqual, type Kind, type KubeObject, notFound, storageKey, strategyOf } from "@keelson/api";
import { finishUpdate, withField } from "@keelson/rest";
import { takeEncoding } from "../cache/cached-object.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { systemCause } from "../storage/system-writes.ts";

/** `wanted` is the current version of a built-in object, with a new value of `field`. */
export type FieldUpdate = { readonly kind: Kind; readonly field: string; readonly wanted: KubeObject };

/** Undefined, with nothing written, if the update is anything else or invalid. A request then gives the proper response. */
export async function updateField(objects: ObjectStore, update: FieldUpdate): Promise<KubeObject | undefined> {
  const { kind, field, wanted } = update;
  const { namespace = "", name = "" } = wanted.metadata;
  const declined = () => notFound(kind, name);
  const options = { cause: systemCause, dryRun: false, missing: declined, exhausted: declined };
  const result = await objects.modify(storageKey(kind, namespace, name), options, ({ object: old }) => {
    const object = updated(old, update);
    if (object === undefined) return { kind: "fail", status: declined() };
    return jsonEqual(object[field], old[field]) ? { kind: "keep" } : { kind: "write", object };
  });
  if (!result.ok) return undefined;
  takeEncoding(result.object); // no response will take it
  return result.object;
}

function updated(old: KubeObject, { kind, field, wanted }: FieldUpdate): KubeObject | undefined {
  if (kind.definition === undefined || !jsonEqual(withField(wanted, field, old[field]), old)) return undefined;
  const conformed = conformedField(old, { field, wanted, definition: kind.definition });
  if (conformed === undefined) return undefined;
  const next = withField(old, field, conformed.value);
  if (field === "status") return strategyOf(kind).prepareForUpdate(next, old, "status");
  const { namespace = "", name = "" } = old.metadata;
  const finished = finishUpdate(next, old, { kind, namespace, name, subresource: "" }, strategyOf(kind));
  return finished.ok ? finished.object : undefined;
}

/** Returns the field as it is stored. Most items of a list stay as they were, and are taken over instead of being copied. */
function conformedField(
  old: KubeObject,
  { field, wanted, definition }: Omit<FieldUpdate, "kind"> & { readonly definition: string },
): { readonly value: unknown } | undefined {
  const value = wanted[field];
  const stored = old[field];
  if (!Array.isArray(value) || !Array.isArray(stored) || value.length === 0) {
    const whole = conform({ [field]: value }, definition);
    return whole.ok ? { value: whole.value[field] } : undefined;
  }
  const isKept = value.map((item, at) => jsonEqual(item, stored[at]));
  const changed = conform({ [field]: value.filter((_, at) => !isKept[at]) }, definition);
  if (!changed.ok) return undefined;
  const items = (changed.value[field] ?? []) as unknown[];
  return { value: isKept.map((kept, at): unknown => (kept ? stored[at] : items.shift())) };
}
