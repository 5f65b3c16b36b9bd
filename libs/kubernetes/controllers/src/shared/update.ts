// Writes that are conditional on the object's resourceVersion.
import { keyOf, type Action, type ObjectLike, type ResourceType } from "@keelson/api";

export function updateOf<T extends ObjectLike>(type: ResourceType<T>, object: T, subresource?: "status"): Action {
  return { verb: "update", type, object, ...(subresource === undefined ? {} : { subresource }) };
}

/** Merges `fields` into the metadata of exactly this version of the object. */
export function patchMetadata(type: ResourceType, object: ObjectLike, fields: object): Action {
  const { uid, resourceVersion } = object.metadata ?? {};
  const patch = { metadata: { uid, resourceVersion, ...fields } };
  return { verb: "patch", type, key: keyOf(object), patchType: "merge", patch };
}

/** Deletes exactly this version of the object, for a decision that rests on fields that can change. */
export function deleteVersion(type: ResourceType, object: ObjectLike): Action {
  const { uid, resourceVersion } = object.metadata ?? {};
  return { verb: "delete", type, key: keyOf(object), uid, resourceVersion };
}
