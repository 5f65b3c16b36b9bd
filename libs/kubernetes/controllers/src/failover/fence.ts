// The control plane's half of fenced failover; docs/workloads/failover.md has the protocol and its safety argument.
//
// 1. A node that seems lost, and has declared pods under a lease, gets a `revoking` fence. That stops the lease's renewals.
// 2. The fence becomes `fenced` once neither way of renewing can have left the node a valid lease.
// 3. Only then are the declared pods failed and deleted.
//
// Safety rests on step 2 alone. Each write names the version of the Node that it was decided on, so it conflicts with a
// kubelet that has withdrawn the fence or changed its declaration, however late it arrives.
import {
  type Action,
  canRenewFenceLease,
  type Fence,
  fenceAnnotations,
  type FenceLease,
  fenceLeaseOf,
  fenceOf,
  fenceWaitMs,
  hasFenceConsent,
  idlePlan,
  keyOf,
  type Lease,
  type Node,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  resources,
  unreachableConditionOf,
  unreachableReasons,
} from "@keelson/api";
import { fencePatienceMs, lossEvidenceMs, recheckMs, suddenSilenceMaxMs } from "../limits.ts";
import { isNodeReady, isNodeUnknown, silentConditions } from "../nodelifecycle/plan.ts";
import { nodeLeaseKey, nodeLeasePath } from "../nodeloss/testimony.ts";
import { eventAbout } from "../shared/events.ts";
import { isFinished } from "../shared/pods.ts";
import { patchMetadata } from "../shared/update.ts";
import { isMassFailure, withheld } from "./brake.ts";
import { declaredPods, fencedReason, planFencedPods } from "./fenced-pods.ts";
import { canMove } from "./movable.ts";

/** What this leader has observed of a `revoking` fence. Times are monotonic, and a new leader starts again. */
type Observed = {
  readonly id: string;
  /** When the view first showed the fence. */
  readonly sinceMs: number;
  /** The version of the node's Lease that a read after that has shown, and a time by which it had been written. */
  readonly heartbeat?: { readonly version: string | undefined; readonly byMs: number };
};

/** Reconciles one Node. */
export function planFence(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const node = view.get(resources.nodes, key);
  if (node === undefined) return idlePlan();
  const fence = fenceOf(node);
  if (fence?.phase === "fenced") return planFencedPods(view, node, context);
  const lease = fenceLeaseOf(node);
  // A fence that cannot be completed is withdrawn, because it keeps the witnesses from renewing the lease.
  const withdrawal = (why: string): Plan =>
    fence === undefined ? idlePlan() : { steps: [[setFence(node, undefined)]], why: `not fenced: ${why}` };
  if (lease === undefined || !seemsLost(node)) return withdrawal("it does not seem lost");
  const recheck = { wakeAtMs: context.nowMs + recheckMs };
  if (!hasPodsToMove(view, node)) return { ...withdrawal("none of its pods can move"), ...recheck };
  const isConsented = hasFenceConsent(node, (name) => view.get(resources.nodes, name));
  if (!isConsented && !canGetConsent(view, lease))
    return { ...withdrawal("too few of its witnesses are up"), ...withheld(node, "witnesses", context) };
  if (isMassFailure(view, node, context.monoMs))
    return { ...withdrawal("most nodes are down"), ...withheld(node, "outage", context) };
  if (fence === undefined) return { ...planRevocation(view, node, context), ...recheck };
  const observed = context.memory as Observed | undefined;
  // The Lease is read in a later plan than this one, so the read is certain to follow the fence.
  if (observed?.id !== fence.id)
    return { ...idlePlan(), memory: { id: fence.id, sinceMs: context.monoMs }, wakeAtMs: context.nowMs + 1 };
  return isConsented
    ? planCompletion(view, node, { ...context, observed })
    : { ...idlePlan(), ...recheck, memory: observed };
}

function isMissed(node: Node): boolean {
  const reason = unreachableConditionOf(node)?.reason;
  return reason === unreachableReasons.suspected || reason === unreachableReasons.lost;
}

/** Also true for a node that others reach, but whose kubelet has stopped renewing its lease. */
export function seemsLost(node: Node): boolean {
  return isMissed(node) || isNodeUnknown(node);
}

function hasPodsToMove(view: ObjectView, node: Node): boolean {
  const pods = declaredPods(view, node).filter((pod) => !isFinished(pod));
  const others = pods.length === 0 ? [] : view.list(resources.nodes).filter(isNodeReady);
  return pods.some((pod) => canMove(view, pod, others));
}

function canGetConsent(view: ObjectView, { witnesses }: FenceLease): boolean {
  const isDown = (name: string): boolean => {
    const witness = view.get(resources.nodes, name);
    return witness === undefined || seemsLost(witness);
  };
  return !canRenewFenceLease(witnesses, ({ name }) => isDown(name));
}

function planRevocation(view: ObjectView, node: Node, { monoMs }: PlanContext): Plan {
  // A kubelet that has just been heard would only remove the fence again.
  const heardMs = view.seenMs(resources.leases, nodeLeaseKey(keyOf(node))) ?? -Infinity;
  if (monoMs - heardMs < lossEvidenceMs) return idlePlan();
  const fence: Fence = { id: node.metadata.resourceVersion ?? "", phase: "revoking" };
  return { steps: [[setFence(node, fence)]], why: "it seems lost, so the lease of its fenced pods is revoked" };
}

/**
 * The witnesses have consented, which leaves the kubelet's other way to renew: it writes its Lease, and then reads its Node
 * without a fence. Any such write precedes the fence, so a read after the fence shows it or a later one. The lease that it
 * gave began before the write, and has run out `fenceWaitMs` after this process first saw the version that was read.
 */
function planCompletion(view: ObjectView, node: Node, context: PlanContext & { readonly observed: Observed }): Plan {
  const { answers, monoMs, nowMs, observed } = context;
  const path = nodeLeasePath(keyOf(node));
  const answer = answers?.get(path);
  if (answer === undefined) return { ...idlePlan(), asks: [path], memory: observed };
  if (!answer.ok && answer.code !== 404)
    return { ...idlePlan(`cannot read its Lease: ${answer.message}`), memory: observed, wakeAtMs: nowMs + recheckMs };
  const version = answer.ok ? (answer.object as Lease).metadata.resourceVersion : undefined;
  const heartbeat =
    observed.heartbeat !== undefined && observed.heartbeat.version === version
      ? observed.heartbeat
      : { version, byMs: firstSeenMs(view, node, version) ?? monoMs };
  const memory: Observed = { ...observed, heartbeat };
  const expiredMs = heartbeat.byMs + fenceWaitMs;
  const dueMs = Math.max(expiredMs, observed.sinceMs + patienceMs(node, observed.sinceMs - heartbeat.byMs));
  if (monoMs < dueMs) return { ...idlePlan(), memory, wakeAtMs: nowMs + dueMs - monoMs };
  return {
    steps: [[complete(node, { id: observed.id, phase: "fenced" }, nowMs)]],
    memory,
    why: "its lease has run out",
  };
}

/**
 * How long a fence must stand before it is completed, so that a kubelet or a witness can object. Safety does not need that.
 * After an outage of the control plane every node has long been silent, and the first reports about it are out of date.
 */
function patienceMs(node: Node, silentMs: number): number {
  return isMissed(node) && silentMs < suddenSilenceMaxMs ? fencePatienceMs.sudden : fencePatienceMs.otherwise;
}

/** When the view got this version of the node's Lease, if it has it. */
function firstSeenMs(view: ObjectView, node: Node, version: string | undefined): number | undefined {
  const key = nodeLeaseKey(keyOf(node));
  const isInView = version !== undefined && view.get(resources.leases, key)?.metadata.resourceVersion === version;
  return isInView ? view.seenMs(resources.leases, key) : undefined;
}

function setFence(node: Node, fence: Fence | undefined): Action {
  const text = fence === undefined ? null : JSON.stringify(fence);
  return patchMetadata(resources.nodes, node, { annotations: { [fenceAnnotations.fence]: text } });
}

/** The same write makes the node not ready, so that the replacements are scheduled elsewhere. */
function complete(node: Node, fence: Fence, nowMs: number): Action {
  const { uid, resourceVersion } = node.metadata;
  const metadata = { uid, resourceVersion, annotations: { [fenceAnnotations.fence]: JSON.stringify(fence) } };
  const patch = { metadata, status: { conditions: silentConditions(node, nowMs) } };
  const message = "The lease of this node has run out, so its fenced pods have stopped and can be replaced";
  const event = eventAbout(resources.nodes, node, { type: "Warning", reason: fencedReason, message });
  return {
    verb: "patch",
    type: resources.nodes,
    key: keyOf(node),
    patchType: "merge",
    patch,
    subresource: "status",
    event,
  };
}
