// The status update of a trusted caller in the same process. It stores what a request to the status subresource would, but
// encodes no request and no response, and skips admission, validation and managedFields.
import { conform, jsonEqual, type Kind, type KubeObject, notFound, storageKey, strategyOf } from "@keelson/api";
import { takeEncoding } from "../cache/cached-object.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { systemCause } from "../storage/system-writes.ts";

/**
 * `wanted` is a stored object with a new status. The result is undefined, and nothing is written, if it is not the
 * current version or not built in: a request then gives the proper response.
 */
export async function updateStatus(
  objects: ObjectStore,
  kind: Kind,
  wanted: KubeObject,
): Promise<KubeObject | undefined> {
  if (kind.definition === undefined) return undefined;
  const conformed = conform({ status: wanted["status"] }, kind.definition);
  if (!conformed.ok) return undefined;
  const { status } = conformed.value;
  const { namespace = "", name = "" } = wanted.metadata;
  const declined = () => notFound(kind, name);
  const options = { cause: systemCause, dryRun: false, missing: declined, exhausted: declined };
  const result = await objects.modify(storageKey(kind, namespace, name), options, ({ object: old }) => {
    if (!jsonEqual(wanted.metadata, old.metadata)) return { kind: "fail", status: declined() };
    const object = strategyOf(kind).prepareForUpdate({ ...old, status } as KubeObject, old, "status");
    return jsonEqual(object["status"], old["status"]) ? { kind: "keep" } : { kind: "write", object };
  });
  if (!result.ok) return undefined;
  takeEncoding(result.object); // no response will take it
  return result.object;
}
