// Follows owner references upwards.
import { controllerReference, type JsonObject, type KindTable, listAt, parseApiVersion, textAt } from "@keelson/api";
import type { ObjectRef } from "@keelson/findings/object-ref";
import { refOfKind } from "./object-keys.ts";

/** The object's controller, or else its first owner; undefined if it has none, or the owner's kind is not served. */
export function ownerOf(kinds: KindTable, ref: ObjectRef, object: JsonObject | undefined): ObjectRef | undefined {
  const owner = controllerReference(object) ?? listAt(object, "metadata", "ownerReferences")[0];
  if (owner === undefined) return undefined;
  const group = parseApiVersion(textAt(owner, "apiVersion"))?.group;
  const kind = kinds.all.find((one) => one.group === group && one.kind === textAt(owner, "kind"));
  return kind && refOfKind(kind, ref.namespace, textAt(owner, "name"));
}

export function isOwnedBy(object: JsonObject | undefined, uids: ReadonlySet<string>): boolean {
  return listAt(object, "metadata", "ownerReferences").some((owner) => uids.has(textAt(owner, "uid")));
}

export function uidOf(object: JsonObject | undefined): string {
  return textAt(object, "metadata", "uid");
}
