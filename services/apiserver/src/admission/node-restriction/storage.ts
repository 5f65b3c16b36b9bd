// What a node may change about storage: the progress of a claim's expansion, and the finalizer of a local volume.
import { jsonEqual, type JsonObject, type KubeObject, localPath, objectAt } from "@keelson/api";
import type { AdmissionRequest } from "../admission.ts";
import type { CheckContext, Verdict } from "./check.ts";

const expansionFields: ReadonlySet<string> = new Set([
  "capacity",
  "conditions",
  "allocatedResources",
  "allocatedResourceStatuses",
]);

export function checkClaim({ subresource, object, old }: AdmissionRequest, { who }: CheckContext): Verdict {
  if (subresource !== "status" || old === undefined) return "may only update PVC status";
  const fixedPart = (claim: KubeObject): JsonObject => {
    const { managedFields: _fields, resourceVersion: _version, ...metadata } = claim.metadata;
    const status = Object.entries(objectAt(claim, "status")).filter(([field]) => !expansionFields.has(field));
    return { ...claim, metadata, status: Object.fromEntries(status) } as JsonObject;
  };
  if (jsonEqual(fixedPart(object), fixedPart(old))) return undefined;
  return `${who} is not allowed to update fields other than status.quantity and status.conditions`;
}

/** The only change a node may make to a PersistentVolume is to remove the local volume finalizer. */
export function checkVolume({ object, old }: AdmissionRequest, { who }: CheckContext): Verdict {
  const fixedPart = ({ metadata, ...rest }: KubeObject): JsonObject => {
    const { managedFields: _fields, finalizers = [], ...others } = metadata;
    const kept = finalizers.filter((finalizer) => finalizer !== localPath.finalizer);
    return { ...rest, metadata: { ...others, finalizers: kept } } as JsonObject;
  };
  if (old !== undefined && jsonEqual(fixedPart(object), fixedPart(old))) return undefined;
  return `${who} can only remove the finalizer ${localPath.finalizer} from volumes`;
}
