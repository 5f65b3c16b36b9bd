// Versions of an object whose contents the history no longer has. A placeholder with only a name stands for each, and
// nothing may take it for the object: not an undo, a blame or a fork.
import { fieldAt, type JsonObject, objectAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { displayName, type ObjectRef } from "@keelson/findings/object-ref";

/** `unreadable`: it cannot be decrypted, because its key has been removed, or cannot be decoded. */
export type Lost = "erased" | "expired" | "unreadable";

/** Marks the value with which `forget` overwrites an object's earlier versions. */
export const forgottenAnnotation = "history.keelson.io/forgotten";

/** In a placeholder, each has the version's revision as its value, so that two lost versions still differ. */
const annotations: Readonly<Record<Lost, string>> = {
  erased: forgottenAnnotation,
  expired: "history.keelson.io/expired",
  unreadable: "history.keelson.io/unreadable",
};

/** Completes "its contents …". */
export const lostText: Readonly<Record<Lost, string>> = {
  erased: "were erased with keelson forget",
  expired: "have expired from the history",
  unreadable: "cannot be decrypted or decoded",
};

/** Undefined for a whole version. Any client can set the annotations, but none can store an object without a UID. */
export function whyLost(object: JsonObject | undefined): Lost | undefined {
  if (object === undefined || fieldAt(object, "metadata", "uid") !== undefined) return undefined;
  const isMarked = (lost: Lost): boolean => fieldAt(object, "metadata", "annotations", annotations[lost]) !== undefined;
  return (["erased", "expired", "unreadable"] as const).find(isMarked) ?? unmarked(object);
}

/** A value that cannot be decoded reads as an object with nothing but a resource version. */
function unmarked(object: JsonObject): Lost | undefined {
  const isBare =
    Object.keys(object).length === 1 && Object.keys(objectAt(object, "metadata")).join() === "resourceVersion";
  return isBare ? "unreadable" : undefined;
}

export function isErased(object: JsonObject | undefined): boolean {
  return whyLost(object) === "erased";
}

/** Throws AppError `history.compacted`, for a query that has no answer without the version's contents. */
export function requireNotErased(ref: ObjectRef, version: JsonObject): void {
  if (isErased(version))
    throw new AppError("history.compacted", `the contents of ${displayName(ref)} at that time ${lostText.erased}`);
}

/** The `kind` and `apiVersion` of a Secret or a ConfigMap, which alone are well-formed with nothing but a name. */
export function bareTypeOf(ref: ObjectRef): JsonObject | undefined {
  const kind = ref.group === "" ? kindsWithPlaceholder.get(ref.resource) : undefined;
  return kind === undefined ? undefined : { kind, apiVersion: "v1" };
}

/** `type` has the `kind` and the `apiVersion`, as far as they are known. */
export function placeholderOf(
  ref: ObjectRef,
  { lost, revision, type }: { readonly lost: Lost; readonly revision: number; readonly type: JsonObject },
): JsonObject {
  const namespace = ref.namespace === "" ? {} : { namespace: ref.namespace };
  return {
    ...type,
    metadata: { name: ref.name, ...namespace, annotations: { [annotations[lost]]: String(revision) } },
  };
}

const kindsWithPlaceholder: ReadonlyMap<string, string> = new Map([
  ["secrets", "Secret"],
  ["configmaps", "ConfigMap"],
]);
