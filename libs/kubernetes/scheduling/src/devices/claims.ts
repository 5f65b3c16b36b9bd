// The DynamicResources filter, and the plan of a pod's resource claims on a node. The filter and the binding step share
// the plan, so that they cannot disagree.
import {
  type AllocationResult,
  isReservedFor,
  keyOf,
  type Node,
  type ResourceResourceClaim as ResourceClaim,
  resourceClaimsOf,
} from "@keelson/api";
import type { PodInfo } from "../cluster/pod-info.ts";
import { type FilterPlugin, reject, type Rejection } from "../framework.ts";
import { abandonedSearchesMax, claimConsumersMax } from "../limits.ts";
import { allocate, alternativesOf, searchTooLong } from "./allocator.ts";
import type { DeviceView } from "./device-view.ts";
import { reaches } from "./pools.ts";

/** A claim with the allocation that it has or is to get. */
export type ClaimPlan = { readonly claim: ResourceClaim; readonly allocation: AllocationResult };

const name = "DynamicResources";

export const dynamicResources: FilterPlugin = {
  name,
  helpedBy: ["device-changed", "node-added", "node-changed"],
  ofCluster: (pod, view) => {
    if (pod.pod.spec?.resourceClaims === undefined) return undefined;
    const { devices } = view;
    if (devices === undefined) return undefined;
    const claims = claimsOf(pod, devices);
    if (typeof claims === "string") {
      const rejection = { ...reject(name, claims, false), isOfPod: true };
      return () => rejection;
    }
    // A cycle that finds no node asks about each node again for its message.
    const bySlot = new Map<number, Rejection | undefined>();
    let abandoned = 0;
    return (slot) => {
      const node = view.at(slot)?.node;
      if (node === undefined || bySlot.has(slot)) return bySlot.get(slot);
      const plan = abandoned < abandonedSearchesMax ? planOn(claims, node, devices) : searchTooLong;
      if (plan === searchTooLong) abandoned++;
      bySlot.set(slot, typeof plan === "string" ? reject(name, plan, false) : undefined);
      return bySlot.get(slot);
    };
  },
};

/** What to write to the pod's claims before it is bound to the node, or why it cannot go there. */
export function planClaims(pod: PodInfo, node: Node, view: DeviceView): readonly ClaimPlan[] | string {
  const claims = claimsOf(pod, view);
  return typeof claims === "string" ? claims : planOn(claims, node, view);
}

function planOn(claims: readonly ResourceClaim[], node: Node, view: DeviceView): readonly ClaimPlan[] | string {
  if (!claims.every(({ status }) => reaches(status?.allocation ?? {}, node)))
    return "resourceclaim not available on the node";
  const pending = claims.filter(({ status }) => status?.allocation === undefined);
  const allocations = pending.length === 0 ? [] : allocate(pending, node, view);
  if (typeof allocations === "string") return allocations;
  return claims.map((claim) => ({
    claim,
    allocation: claim.status?.allocation ?? (allocations[pending.indexOf(claim)] as AllocationResult),
  }));
}

/** The pod's claims, each once, or a problem that holds on every node. */
function claimsOf(pod: PodInfo, view: DeviceView): readonly ResourceClaim[] | string {
  const claims = new Map<string, ResourceClaim>();
  for (const { key, name: entry, isGenerated } of resourceClaimsOf(pod.pod)) {
    const claim = key === undefined ? undefined : view.claim(key);
    if (claim === undefined) return `could not find ResourceClaim ${JSON.stringify(key ?? entry)}`;
    if (isGenerated && claim.metadata.ownerReferences?.some(({ uid }) => uid === pod.uid) !== true)
      return `ResourceClaim ${key} was not created for pod ${pod.key} (pod is not owner)`;
    const problem = problemOf(claim, pod, view);
    if (problem !== undefined) return problem;
    claims.set(keyOf(claim), claim);
  }
  return [...claims.values()];
}

function problemOf(claim: ResourceClaim, pod: PodInfo, view: DeviceView): string | undefined {
  const { metadata, spec, status } = claim;
  if (typeof metadata.deletionTimestamp === "string") return `resourceclaim "${metadata.name}" is being deleted`;
  if ((status?.reservedFor?.length ?? 0) >= claimConsumersMax && !isReservedFor(claim, pod.uid))
    return "resourceclaim in use";
  if (status?.allocation !== undefined) return undefined;
  const alternatives = (spec.devices.requests ?? []).flatMap(alternativesOf);
  const classless = alternatives.find(({ deviceClassName }) => view.deviceClass(deviceClassName) === undefined);
  return classless && `request ${classless.name}: device class ${classless.deviceClassName} does not exist`;
}
