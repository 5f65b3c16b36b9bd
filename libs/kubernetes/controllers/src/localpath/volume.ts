// Reclaims a local volume whose claim is gone, if its reclaim policy is Delete. The kubelet removes its finalizer after
// deleting the data; if the node no longer exists, this controller does.
import {
  idlePlan,
  isTerminating,
  localPath,
  type ObjectKey,
  type ObjectView,
  type Plan,
  resources,
  volumeAnnotations,
} from "@keelson/api";
import { deleteVersion, updateOf } from "../shared/update.ts";

const type = resources.persistentvolumes;

/** Reconciles one PersistentVolume. */
export function planLocalVolume(view: ObjectView, key: ObjectKey): Plan {
  const volume = view.get(type, key);
  if (volume?.metadata.annotations?.[volumeAnnotations.provisionedBy] !== localPath.provisioner) return idlePlan();
  const { finalizers = [], labels, resourceVersion } = volume.metadata;
  const node = labels?.[localPath.nodeLabel] ?? "";
  if (!isTerminating(volume)) {
    const storesData =
      view.get(resources.nodes, node)?.metadata.annotations?.[localPath.directoryAnnotation] !== undefined;
    if (storesData && !finalizers.includes(localPath.finalizer)) {
      const metadata = { ...volume.metadata, finalizers: [localPath.finalizer, ...finalizers] };
      return { steps: [[updateOf(type, { ...volume, metadata })]], why: "was restored without its node's finalizer" };
    }
    const isOver = volume.status?.phase === "Released" && volume.spec?.persistentVolumeReclaimPolicy === "Delete";
    return isOver ? { steps: [[deleteVersion(type, volume)]], why: "its claim is gone" } : idlePlan();
  }
  if (!finalizers.includes(localPath.finalizer)) return idlePlan();
  if (view.get(resources.nodes, node) !== undefined) return idlePlan("its node deletes the data");
  const needsRevision = Number(resourceVersion ?? 0);
  if (view.revision(resources.nodes) < needsRevision) return { steps: [], why: "", needsRevision };
  const kept = finalizers.filter((finalizer) => finalizer !== localPath.finalizer);
  const object = { ...volume, metadata: { ...volume.metadata, finalizers: kept } };
  return { steps: [[updateOf(type, object)]], why: `its node ${node} is gone, and the data with it` };
}
