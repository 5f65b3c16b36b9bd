// The attach-detach controller. Its keys are the names of CSI volumes, so all decisions about one volume are made in sequence,
// and each sees the writes of the one before.
import {
  changed,
  csiVolumeName,
  fenceOf,
  resources,
  trigger,
  viewIndex,
  type Change,
  type ControllerSpec,
  type Node,
  type ObjectView,
  type PersistentVolume,
  type Pod,
  type Sha256Hex,
} from "@keelson/api";
import { claimsOf, podsByClaim } from "../shared/claims.ts";
import { podsByNode } from "../shared/indexes.ts";
import { planAttachments } from "./plan.ts";

export function attachDetachController(sha256: Sha256Hex): ControllerSpec {
  return {
    name: "persistentvolume-attach-detach",
    component: "attachdetach-controller",
    indexes: [
      podsByClaim,
      podsByNode,
      viewIndex(resources.persistentvolumes, "csi", nameOf),
      viewIndex(resources.nodes, "attached", ({ status }) => status?.volumesAttached?.map(({ name }) => name) ?? []),
      viewIndex(resources.volumeattachments, "volume", ({ spec }) => [spec.source.persistentVolumeName ?? ""]),
    ],
    triggers: [
      trigger(resources.pods, (change, view) => namesOfPod(view, changed(change))),
      trigger(resources.persistentvolumeclaims, (change, view) => namesOf(view, changed(change).spec?.volumeName)),
      trigger(resources.persistentvolumes, (change) => nameOf(changed(change))),
      trigger(resources.volumeattachments, (change, view) =>
        namesOf(view, changed(change).spec.source.persistentVolumeName),
      ),
      trigger(resources.nodes, namesOfNode),
      trigger(resources.csidrivers, (change, view) =>
        view
          .list(resources.persistentvolumes)
          .flatMap((one) => (one.spec?.csi?.driver === change.key ? nameOf(one) : [])),
      ),
    ],
    plan: (view, key, context) => planAttachments(view, key, { ...context, sha256 }),
  };
}

/** Empty for a volume of another type. */
function nameOf(volume: PersistentVolume | undefined): readonly string[] {
  return volume?.spec?.csi === undefined ? [] : [csiVolumeName(volume.spec.csi)];
}

function namesOf(view: ObjectView, persistentVolume = ""): readonly string[] {
  return nameOf(view.get(resources.persistentvolumes, persistentVolume));
}

function namesOfPod(view: ObjectView, pod: Pod): readonly string[] {
  return claimsOf(pod).flatMap((key) =>
    namesOf(view, view.get(resources.persistentvolumeclaims, key)?.spec?.volumeName),
  );
}

function namesOfNode(change: Change<Node>, view: ObjectView): readonly string[] {
  const listed = [change.previous, change.object].flatMap((node) => [
    ...(node?.status?.volumesAttached ?? []).map(({ name }) => name),
    ...(node?.status?.volumesInUse ?? []),
  ]);
  const mayAttachAgain = change.kind === "added" || fenceOf(change.previous)?.phase === "fenced";
  const pods = mayAttachAgain ? view.by(resources.pods, "node", change.key) : [];
  return [...listed, ...pods.flatMap((pod) => namesOfPod(view, pod))];
}
