// What a node may change about storage: the progress of a claim's expansion, and the state of a local volume's directory.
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

/** A node may only remove a PersistentVolume's local volume finalizer, and record that its directory exists. */
export function checkVolume({ object, old }: AdmissionRequest, { who }: CheckContext): Verdict {
  const isRecorded = object.metadata.annotations?.[localPath.createdAnnotation] === "true";
  const record = isRecorded ? { [localPath.createdAnnotation]: "true" } : {};
  const fixedPart = ({ metadata, ...rest }: KubeObject): JsonObject => {
    const { managedFields: _fields, finalizers = [], annotations, ...others } = metadata;
    const kept = finalizers.filter((finalizer) => finalizer !== localPath.finalizer);
    return {
      ...rest,
      metadata: { ...others, annotations: { ...annotations, ...record }, finalizers: kept },
    } as JsonObject;
  };
  if (old !== undefined && jsonEqual(fixedPart(object), fixedPart(old))) return undefined;
  return `${who} can only remove the finalizer ${localPath.finalizer} from volumes, and set the annotation ${localPath.createdAnnotation}`;
}
