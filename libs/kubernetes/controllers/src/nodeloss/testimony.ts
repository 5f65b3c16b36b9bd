// What the witnesses of a node say about it, in their Leases.
import {
  keyOf,
  type Lease,
  nodeLeaseNamespace,
  type ObjectView,
  resources,
  unreachableNodesIn,
  viewIndex,
  WitnessRing,
} from "@keelson/api";
import { leaseOverdueShare } from "../limits.ts";

/** The Leases of nodes, by the nodes that they report as unreachable. */
export const leasesByUnreachableNode = viewIndex(resources.leases, "unreachable", reportedBy);

/** Anyone may annotate a Lease in a namespace of their own, so only those of nodes count. */
export function reportedBy(lease: Lease | undefined): readonly string[] {
  return lease?.metadata.namespace === nodeLeaseNamespace ? (unreachableNodesIn(lease) ?? []) : [];
}

export function nodeLeaseKey(nodeName: string): string {
  return `${nodeLeaseNamespace}/${nodeName}`;
}

export function nodeLeasePath(nodeName: string): string {
  return `/apis/coordination.k8s.io/v1/namespaces/${nodeLeaseNamespace}/leases/${nodeName}`;
}

/** Whether a node that is still heard reports this one as unreachable, be it a witness or not. */
export function isReported(view: ObjectView, name: string, monoMs: number): boolean {
  return view.by(resources.leases, "unreachable", name).some((lease) => !isOverdue(view, lease, monoMs));
}

/** Whether the node's kubelet has missed a regular renewal. */
export function isOverdue(view: ObjectView, lease: Lease | undefined, monoMs: number): boolean {
  if (lease === undefined) return true;
  const silentMs = monoMs - (view.seenMs(resources.leases, keyOf(lease)) ?? -Infinity);
  return silentMs > (lease.spec?.leaseDurationSeconds ?? 0) * 1000 * leaseOverdueShare;
}

export type Testimony = {
  /** The witnesses that cannot reach the node. */
  readonly missing: readonly string[];
  /** Whether they are more than half of those that have a say. */
  readonly isMajority: boolean;
};

/** A witness has no say if it does not probe, or is silent itself: it may have been lost together with the node. */
export function testimonyAbout(view: ObjectView, name: string, monoMs: number): Testimony {
  if (!isReported(view, name, monoMs)) return { missing: [], isMajority: false };
  const leases = new WitnessRing(view.list(resources.nodes))
    .witnessesOf(name)
    .map((witness) => view.get(resources.leases, nodeLeaseKey(witness)))
    .filter((lease) => unreachableNodesIn(lease) !== undefined && !isOverdue(view, lease, monoMs));
  const missing = leases.filter((lease) => reportedBy(lease).includes(name)).map((lease) => lease?.metadata.name ?? "");
  return { missing: missing.sort(), isMajority: 2 * missing.length > leases.length };
}
