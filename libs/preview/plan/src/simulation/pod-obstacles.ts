// What keeps a kubelet from starting a pod, as far as the API shows it: an invalid image name, a missing ConfigMap, Secret
// or key, or a volume that is attached to another node.
import {
  type JsonObject,
  type KubeObject,
  objectKey,
  type ObjectView,
  type Pod,
  resources,
  textAt,
  viewIndex,
} from "@keelson/api";
import { isFinished } from "@keelson/controllers";
import { containersOf, satisfies, startNeedsOf } from "@keelson/findings";
import { imageNameProblem } from "@keelson/pods";
import { isListed, type Snapshot } from "../cluster/snapshot.ts";

function claimsOf({ metadata, spec }: Pod): readonly string[] {
  const names = (spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);
  return names.map((name) => `${metadata.namespace ?? ""}/${name}`);
}

/** Pods that have been started, by the claims that they mount. */
export const podsByMountedClaim = viewIndex(resources.pods, "mounted", (pod) =>
  pod.status?.phase === "Pending" || isFinished(pod) ? [] : claimsOf(pod),
);

/** Undefined if the pod can start. */
export function obstacleOf(view: ObjectView, snapshot: Snapshot, pod: Pod): string | undefined {
  for (const container of containersOf(pod as JsonObject)) {
    const problem = imageNameProblem(textAt(container, "image"));
    if (problem !== undefined) return `InvalidImageName: ${problem}`;
  }
  for (const { ref, key } of startNeedsOf(pod as JsonObject)) {
    if (ref.resource === "persistentvolumeclaims" || !isListed(snapshot, ref.resource, ref.namespace)) continue;
    const type = ref.resource === "secrets" ? resources.secrets : resources.configmaps;
    const id = objectKey(ref.namespace, ref.name);
    const object = view.get<KubeObject>(type, id) as JsonObject | undefined;
    if (object === undefined) return `${type.kind.toLowerCase()} "${ref.name}" not found`;
    const hasKnownKeys = ref.resource === "configmaps" || "data" in object;
    if (hasKnownKeys && !satisfies(object, key)) return `couldn't find key ${key} in ${type.kind} ${id}`;
  }
  for (const claim of claimsOf(pod)) {
    const other = view
      .by(resources.pods, podsByMountedClaim.name, claim)
      .find(({ spec }) => spec?.nodeName !== pod.spec?.nodeName);
    if (other !== undefined && attachesOnce(view, claim))
      return `Multi-Attach error: the ReadWriteOnce volume of ${claim} is in use on node ${other.spec?.nodeName ?? ""}`;
  }
  return undefined;
}

function attachesOnce(view: ObjectView, claim: string): boolean {
  const name = view.get(resources.persistentvolumeclaims, claim)?.spec?.volumeName ?? "";
  const { csi, accessModes = [] } = view.get(resources.persistentvolumes, name)?.spec ?? {};
  const isAttached = csi !== undefined && view.get(resources.csidrivers, csi.driver)?.spec.attachRequired !== false;
  return isAttached && accessModes.every((mode) => mode.startsWith("ReadWriteOnce"));
}
