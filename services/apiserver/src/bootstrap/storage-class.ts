// The default StorageClass `local-path`. It is created only in a new cluster, so that an administrator can delete or
// replace it, and when it is enabled again after having been disabled, which a ConfigMap records.
import { type KubeObject, localPath } from "@keelson/api";
import { ensure, systemWrite, type SystemWriteParts } from "../storage/system-writes.ts";

const classKey = "/registry/storageclasses/local-path";
const markerName = "local-path-disabled";
const markerKey = `/registry/configmaps/kube-system/${markerName}`;

/** Directories on the pod's node, made by the controller manager's local-path provisioner. */
const localPathClass: KubeObject = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "local-path", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
  provisioner: "keelson.dev/local-path",
  parameters: { [localPath.keepParameter]: "true" },
  reclaimPolicy: "Delete",
  volumeBindingMode: "WaitForFirstConsumer",
  allowVolumeExpansion: true,
};

const marker: KubeObject = {
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { namespace: "kube-system", name: markerName },
};

/** Call it before the system namespaces are created. */
export async function reconcileStorageClass(parts: SystemWriteParts, isEnabled: boolean): Promise<void> {
  const { objects } = parts;
  const isNew = objects.cached("/registry/namespaces/kube-system") === undefined;
  const wasDisabled = objects.cached(markerKey) !== undefined;
  if (isEnabled) {
    if (isNew || wasDisabled) await ensure(parts, classKey, localPathClass);
    if (wasDisabled) await remove(parts, markerKey);
    return;
  }
  await ensure(parts, markerKey, marker);
  if (objects.cached(classKey)?.object["provisioner"] === localPath.provisioner) await remove(parts, classKey);
}

async function remove({ objects }: SystemWriteParts, key: string): Promise<void> {
  const uid = objects.cached(key)?.object.metadata.uid;
  await objects.modify(key, systemWrite("object"), ({ object }) => ({
    kind: object.metadata.uid === uid ? "remove" : "keep",
  }));
}
