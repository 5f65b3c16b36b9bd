// VolumeBinding rejects nodes where the pod's claims cannot be satisfied. VolumeRestrictions enforces ReadWriteOncePod.
// A problem that applies to every node is reported once, without a node count.
import { classOfClaim, isFullyBound } from "@keelson/api";
import type { ClusterView } from "../cluster/cluster-view.ts";
import type { PodInfo } from "../cluster/pod-info.ts";
import { reject, type FilterPlugin, type Rejection } from "../framework.ts";
import { planVolumes } from "../volumes.ts";

const binding = "VolumeBinding";

export const volumeBinding: FilterPlugin = {
  name: binding,
  helpedBy: ["volume-changed", "node-added", "node-changed"],
  ofCluster: (pod, view) => {
    if (pod.claims.length === 0) return undefined;
    const problem = problemOfPod(pod, view);
    if (problem !== undefined) {
      const rejection = { ...reject(binding, problem, false), isOfPod: true };
      return () => rejection;
    }
    const rejections = new Map<string, Rejection>();
    return (slot) => {
      const node = view.at(slot)?.node;
      const plan = node === undefined ? undefined : planVolumes(pod, node, view);
      if (typeof plan !== "string") return undefined;
      const rejection = rejections.get(plan) ?? reject(binding, plan, false);
      rejections.set(plan, rejection);
      return rejection;
    };
  },
};

/** A problem that makes the pod unschedulable on every node. */
function problemOfPod(pod: PodInfo, { volumes }: ClusterView): string | undefined {
  let isUnbound = false;
  for (const { key, isEphemeral } of pod.claims) {
    const claim = volumes.claim(key);
    const name = JSON.stringify(key.slice(key.indexOf("/") + 1));
    if (claim === undefined)
      return isEphemeral
        ? `waiting for ephemeral volume controller to create the persistentvolumeclaim ${name}`
        : `persistentvolumeclaim ${name} not found`;
    if (isEphemeral && claim.metadata.ownerReferences?.some(({ uid }) => uid === pod.uid) !== true)
      return `PVC ${key} was not created for pod ${pod.key} (pod is not owner)`;
    if ((claim.metadata.deletionTimestamp ?? undefined) !== undefined)
      return `persistentvolumeclaim ${name} is being deleted`;
    if (claim.status?.phase === "Lost")
      return `persistentvolumeclaim ${name} bound to non-existent persistentvolume ${JSON.stringify(claim.spec?.volumeName ?? "")}`;
    if (isFullyBound(claim)) continue;
    const storageClass = volumes.storageClass(classOfClaim(claim) ?? "");
    if (storageClass?.volumeBindingMode !== "WaitForFirstConsumer" || (claim.spec?.volumeName ?? "") !== "")
      isUnbound = true;
  }
  return isUnbound ? "pod has unbound immediate PersistentVolumeClaims" : undefined;
}

const restrictions = "VolumeRestrictions";
const inUse = reject(
  restrictions,
  "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod",
  true,
);

export const volumeRestrictions: FilterPlugin = {
  name: restrictions,
  helpedBy: ["pod-removed", "volume-changed"],
  ofCluster: (pod, view) => {
    const users = pod.claims
      .filter(({ key }) => view.volumes.claim(key)?.spec?.accessModes?.includes("ReadWriteOncePod"))
      .flatMap(({ key }) => [...(view.usersOf(key) ?? [])])
      .filter(([user]) => user !== pod.key);
    if (users.length === 0) return undefined;
    // Preemption reruns this filter with some of the node's pods removed.
    return (slot) =>
      users.some(([user, at]) => at !== slot || view.at(slot)?.pods.has(user) === true) ? inUse : undefined;
  },
};
