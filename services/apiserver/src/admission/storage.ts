// StorageObjectInUseProtection: claims, volumes and attributes classes get a finalizer on creation, so that deletion waits
// until they are unused.
// PersistentVolumeClaimResize: a claim can be expanded only if its StorageClass allows it.
import {
  classOfClaim,
  compareQuantity,
  forbidden,
  type PersistentVolumeClaim,
  quantityOf,
  resourceId,
} from "@keelson/api";
import { withMeta } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, isCore, unchanged } from "./admission.ts";

const protections: Readonly<Record<string, string>> = {
  persistentvolumeclaims: "kubernetes.io/pvc-protection",
  persistentvolumes: "kubernetes.io/pv-protection",
  "volumeattributesclasses.storage.k8s.io": "kubernetes.io/vac-protection",
};

export const storageProtection: AdmissionPlugin = {
  name: "StorageObjectInUseProtection",
  mutate: (request) => {
    const finalizer = protections[resourceId(request.kind)];
    if (request.operation !== "CREATE" || finalizer === undefined || request.subresource !== "")
      return unchanged(request);
    const finalizers = request.object.metadata.finalizers ?? [];
    if (finalizers.includes(finalizer)) return unchanged(request);
    return { ok: true, value: withMeta(request.object, { finalizers: [...finalizers, finalizer] }) };
  },
};

export function claimResize(lookup: Lookup): AdmissionPlugin {
  return {
    name: "PersistentVolumeClaimResize",
    validate: async (request) => {
      if (request.operation !== "UPDATE" || !isCore(request, "persistentvolumeclaims")) return undefined;
      const [claim, old] = [request.object as PersistentVolumeClaim, request.old as PersistentVolumeClaim | undefined];
      if (compareQuantity(requestOf(claim), requestOf(old)) <= 0) return undefined;
      if (old?.status?.phase !== "Bound")
        return forbidden(request.kind, request.name, "Only bound persistent volume claims can be expanded");
      const name = classOfClaim(old) ?? "";
      const entry = name === "" ? undefined : await lookup.get(`/registry/storageclasses/${name}`);
      if (entry?.["allowVolumeExpansion"] === true) return undefined;
      const why =
        "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize";
      return forbidden(request.kind, request.name, why);
    },
  };
}

function requestOf(claim: PersistentVolumeClaim | undefined): ReturnType<typeof quantityOf> {
  return quantityOf(claim?.spec?.resources?.requests?.["storage"]);
}
