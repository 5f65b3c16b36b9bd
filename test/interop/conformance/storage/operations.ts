// API operations on storage kinds.
import { type Fixture, supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";

function kind(resource: string, object: object, more: Partial<Fixture> = {}) {
  return supportsOperations({ at: "apis/storage.k8s.io/v1", resource, isNamespaced: false, object, ...more });
}

const attachment = {
  spec: { attacher: "test.example.com", nodeName: "{namespace}", source: { persistentVolumeName: "{namespace}" } },
};

export const tests: Tests = {
  "CSIInlineVolumes should run through the lifecycle of a CSIDriver": kind("csidrivers", {
    spec: { attachRequired: false, volumeLifecycleModes: ["Ephemeral"] },
  }),
  "CSINodes CSI Conformance should run through the lifecycle of a csinode": kind("csinodes", {
    spec: { drivers: [{ name: "test.example.com", nodeID: "node", topologyKeys: ["zone"] }] },
  }),
  "CSIStorageCapacity should support CSIStorageCapacities API operations": kind(
    "csistoragecapacities",
    { storageClassName: "{namespace}", capacity: "1Gi" },
    { isNamespaced: true },
  ),
  "StorageClasses CSI Conformance should run through the lifecycle of a StorageClass": kind("storageclasses", {
    provisioner: "test.example.com",
  }),
  "VolumeAttachment Conformance should run through the lifecycle of a VolumeAttachment": kind(
    "volumeattachments",
    attachment,
  ),
  "VolumeAttachment Conformance should apply changes to a volumeattachment status": kind(
    "volumeattachments",
    attachment,
    { status: { attached: true } },
  ),
};
