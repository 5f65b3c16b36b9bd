// An update that is conditional on the object's resourceVersion.
import type { Action, ObjectLike, ResourceType } from "@keelson/api";

export function updateOf<T extends ObjectLike>(type: ResourceType<T>, object: T, subresource?: "status"): Action {
  return { verb: "update", type, object, ...(subresource === undefined ? {} : { subresource }) };
}
