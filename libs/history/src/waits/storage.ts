// Why a PersistentVolumeClaim is not bound.
import { textAt } from "../json.ts";
import { builtinRef } from "../object-ref.ts";
import { uidOf } from "../owners.ts";
import { latestWarning } from "../queries/events.ts";
import { ifMissing, wait, type WaitRule, whoSet } from "./wait.ts";

export const claimWaits: WaitRule = async ({ reader }, found) => {
  const { ref, object } = found;
  if (textAt(object, "status", "phase") === "Bound") return [];
  const [volume, className] = [textAt(object, "spec", "volumeName"), textAt(object, "spec", "storageClassName")];
  const classRef = builtinRef("storageclasses.storage.k8s.io", "", className);
  const waits =
    volume === ""
      ? await ifMissing(reader, classRef, found, ["spec", "storageClassName"])
      : await ifMissing(reader, builtinRef("persistentvolumes", "", volume), found, ["spec", "volumeName"]);
  if (waits.length > 0) return [wait(ref, "is not bound", { waits })];
  const annotation = (name: string): string =>
    textAt(object, "metadata", "annotations", `volume.kubernetes.io/${name}`);
  const waitsForPod = textAt(await reader.get(classRef), "volumeBindingMode") === "WaitForFirstConsumer";
  const detail =
    (await latestWarning(reader, ref, uidOf(object))) ||
    (annotation("storage-provisioner") !== ""
      ? `the provisioner ${annotation("storage-provisioner")} has not created a volume`
      : waitsForPod
        ? "it waits until a pod that uses it is scheduled"
        : "no volume matches it");
  return [wait(ref, `is not bound: ${detail}`, { change: await whoSet(reader, found, ["spec"]) })];
};
