// The DynamicResources filter and score, and the plan of a pod's resource claims on a node. They and the binding step
// share the plan, so that they cannot disagree.
import {
  type AllocationResult,
  type ContainerExtendedResourceRequest,
  hasResourceClaims,
  isReservedFor,
  keyOf,
  type Node,
  resourceClaimsOf,
  type ResourceResourceClaim as ResourceClaim,
} from "@keelson/api";
import type { PodInfo } from "../cluster/pod-info.ts";
import { type FilterPlugin, reject, type Rejection, type ScorePlugin } from "../framework.ts";
import { abandonedSearchesMax, alternativesMax, claimConsumersMax } from "../limits.ts";
import { normalizeScores } from "../scores/normalize.ts";
import { allocate, alternativesOf, searchTooLong } from "./allocator.ts";
import type { DeviceView } from "./device-view.ts";
import {
  extendedRequestsOn,
  hasRequests,
  newExtendedClaim,
  type ResourceClasses,
  resourceClassesOf,
} from "./extended-resources.ts";
import { reaches } from "./pools.ts";

/** A claim with the allocation that it has or is to get. */
export type ClaimPlan = {
  readonly claim: ResourceClaim;
  readonly allocation: AllocationResult;
  /** Set for the claim of the pod's extended resources. That claim has no UID if it is still to be created. */
  readonly mappings?: readonly ContainerExtendedResourceRequest[] | undefined;
};

/** What a pod asks for, whatever the node. */
type Demand = {
  readonly pod: PodInfo;
  /** The claims of its spec. */
  readonly claims: readonly ResourceClaim[];
  readonly classes: ResourceClasses;
  /** The claim that an earlier attempt created for its extended resources. */
  readonly earlier: ResourceClaim | undefined;
};

const name = "DynamicResources";

export const dynamicResources: FilterPlugin = {
  name,
  helpedBy: ["device-changed", "node-added", "node-changed"],
  ofCluster: (pod, view) => {
    const { devices } = view;
    if (devices === undefined || !usesDevices(pod, devices)) return undefined;
    const demand = demandOf(pod, devices);
    if (typeof demand === "string") {
      const rejection = { ...reject(name, demand, false), isOfPod: true };
      return () => rejection;
    }
    // A cycle that finds no node asks about each node again for its message.
    const bySlot = new Map<number, Rejection | undefined>();
    let abandoned = 0;
    return (slot) => {
      const node = view.at(slot)?.node;
      if (node === undefined || bySlot.has(slot)) return bySlot.get(slot);
      const plan = abandoned < abandonedSearchesMax ? planOn(demand, node, devices) : searchTooLong;
      if (plan === searchTooLong) abandoned++;
      bySlot.set(slot, typeof plan === "string" ? reject(name, plan, false) : undefined);
      return bySlot.get(slot);
    };
  },
};

/** Prefers the nodes on which requests with `firstAvailable` get earlier alternatives. */
export const alternativesScore: ScorePlugin = {
  name,
  weight: 2,
  ofCluster: (pod, nodes, view) => {
    const { devices } = view;
    if (devices === undefined || pod.pod.spec?.resourceClaims === undefined) return undefined;
    const demand = demandOf(pod, devices);
    if (typeof demand === "string" || demand.claims.flatMap(prioritizedRequestsOf).length === 0) return undefined;
    const raw = Float64Array.from(nodes, (slot) => {
      const node = view.at(slot)?.node;
      const plans = node === undefined ? [] : planOn(demand, node, devices);
      return typeof plans === "string" ? 0 : plans.reduce((sum, plan) => sum + alternativePoints(plan), 0);
    });
    return normalizeScores(raw);
  },
};

function prioritizedRequestsOf({ spec }: ResourceClaim) {
  return (spec.devices.requests ?? []).filter(({ exactly }) => exactly === undefined);
}

/** Each request gives the most points for its first alternative, and one fewer for each later one. */
function alternativePoints({ claim, allocation }: ClaimPlan): number {
  const chosen = new Set(allocation.devices?.results?.map(({ request }) => request));
  return prioritizedRequestsOf(claim)
    .map((request) => alternativesOf(request).findIndex((alternative) => chosen.has(alternative.name)))
    .reduce((sum, position) => sum + (position < 0 ? 0 : alternativesMax - position), 0);
}

/** Whether the pod has claims, or requests an extended resource that a DeviceClass provides. */
export function usesDevices(pod: PodInfo, view: DeviceView): boolean {
  return hasResourceClaims(pod.pod) || resourceClassesOf(pod, view).size > 0;
}

/** What to write to the pod's claims before it is bound to the node, or why it cannot go there. */
export function planClaims(pod: PodInfo, node: Node, view: DeviceView): readonly ClaimPlan[] | string {
  const demand = demandOf(pod, view);
  return typeof demand === "string" ? demand : planOn(demand, node, view);
}

function planOn(demand: Demand, node: Node, view: DeviceView): readonly ClaimPlan[] | string {
  const { pod, classes, earlier } = demand;
  const { requests, mappings } = extendedRequestsOn(node, pod, classes);
  // A claim's spec is immutable. If no node suits the earlier one, the scheduler deletes it.
  if (earlier !== undefined && !hasRequests(earlier, requests)) return "cannot schedule extended resource claim";
  // The API never removes this field, and the kubelet would wait for the claim that it names.
  if (requests.length === 0 && pod.pod.status?.extendedResourceClaimStatus !== undefined)
    return "node(s) would not use the extended resource claim in the pod's status";
  if (requests.length > 0 && ignoresExtendedClaims(node))
    return "node(s) had a kubelet that does not support extended resource claims";
  const extended = requests.length === 0 ? undefined : (earlier ?? newExtendedClaim(pod, requests));
  const claims = extended === undefined ? demand.claims : [...demand.claims, extended];
  if (!claims.every(({ status }) => reaches(status?.allocation ?? {}, node)))
    return "resourceclaim not available on the node";
  const pending = claims.filter(({ status }) => status?.allocation === undefined);
  const allocations = pending.length === 0 ? [] : allocate(pending, node, view);
  if (typeof allocations === "string") return allocations;
  return claims.map((claim) => ({
    claim,
    allocation: claim.status?.allocation ?? (allocations[pending.indexOf(claim)] as AllocationResult),
    ...(claim === extended ? { mappings } : {}),
  }));
}

/**
 * Whether the node's kubelet would start a pod without the devices of that claim. No declared feature says so, and all of
 * Keelson's releases report one version. But the kubelets that lack the feature, Keelson's and upstream's up to 1.32, repeat
 * their version in `kubeProxyVersion`. Later ones leave that empty, and kwok's value is no Kubernetes version.
 */
function ignoresExtendedClaims({ status }: Node): boolean {
  return status?.nodeInfo?.kubeProxyVersion?.startsWith("v1.") === true;
}

/** A string is a problem that holds on every node. */
function demandOf(pod: PodInfo, view: DeviceView): Demand | string {
  const claims = claimsOf(pod, view);
  if (typeof claims === "string") return claims;
  const earlier = view.extendedClaimOf?.(pod);
  const problem = earlier === undefined ? undefined : problemOf(earlier, pod, view);
  return problem ?? { pod, claims, classes: resourceClassesOf(pod, view), earlier };
}

/** The claims of the pod's spec, each once, or a problem that holds on every node. */
function claimsOf(pod: PodInfo, view: DeviceView): readonly ResourceClaim[] | string {
  const claims = new Map<string, ResourceClaim>();
  for (const { key, name: entry, isGenerated } of resourceClaimsOf(pod.pod)) {
    if (entry === "") continue; // the status may name a claim for extended resources that has been deleted since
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
