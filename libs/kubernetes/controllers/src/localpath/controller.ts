// The local-path provisioner: provisions a volume on the node selected for a claim's pod, and deletes volumes whose
// claim is gone. That node's kubelet creates and removes the directory.
import {
  keyOf,
  localPath,
  resources,
  trigger,
  viewIndex,
  type ControllerSpec,
  type PersistentVolume,
} from "@keelson/api";
import { planLocalClaim } from "./claim.ts";
import { planLocalVolume } from "./volume.ts";

/** Local volumes by their node. */
export const localVolumes = viewIndex(resources.persistentvolumes, "local", (volume) => {
  const node = volume.metadata.labels?.[localPath.nodeLabel];
  return node === undefined ? [] : [node];
});

export const localPathProvisioner: ControllerSpec = {
  name: "local-path-provisioner",
  component: localPath.provisioner,
  indexes: [localVolumes],
  reads: [resources.storageclasses],
  triggers: [
    trigger(resources.persistentvolumeclaims, (change) => (change.kind === "deleted" ? [] : [change.key])),
    trigger(resources.persistentvolumes, (change) => [change.key, ...claimOf(change.object)]),
    trigger(resources.nodes, (change, view) =>
      change.kind === "deleted" ? view.by(resources.persistentvolumes, "local", change.key).map(keyOf) : [],
    ),
  ],
  plan: (view, key, context) => (key.includes("/") ? planLocalClaim(view, key, context) : planLocalVolume(view, key)),
};

function claimOf(volume: PersistentVolume | undefined): readonly string[] {
  const ref = volume?.spec?.claimRef;
  return ref === undefined ? [] : [`${ref.namespace ?? ""}/${ref.name ?? ""}`];
}
