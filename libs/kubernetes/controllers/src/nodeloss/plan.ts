// Decides that a node is lost, long before its grace period ends, and keeps its condition `Unreachable`:
//
//   from             to               when
//   none             NodeSuspected    most of its witnesses cannot reach it. Its kubelet now renews its Lease every second
//   NodeSuspected    KubeletAnswers   renewals arrive in two periods of `suspectAnswerMs`
//   NodeSuspected    NodeLost         none arrives in one. The same write makes Ready Unknown
//   KubeletAnswers   NodeSuspected    a regular renewal is overdue
//   NodeLost         NodeSuspected    its kubelet has posted a status, and the witnesses still cannot reach it
//   any              none             the witnesses reach it again
//
// Witnesses probe the node's kernel, so they never miss a node that is slow or whose kubelet restarts. A lost node may
// only be cut off: nothing that needs its pods to have stopped may rest on this verdict.
import {
  formatTime,
  idlePlan,
  isNodeLost,
  keyOf,
  type Lease,
  type Node,
  type NodeCondition,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  resources,
  unreachableCondition,
  unreachableConditionOf,
  unreachableNodesIn,
  unreachableReasons,
} from "@keelson/api";
import { recheckMs, suspectAnswerMs } from "../limits.ts";
import { silentConditions } from "../nodelifecycle/plan.ts";
import { eventAbout } from "../shared/events.ts";
import { updateOf } from "../shared/update.ts";
import { isOverdue, isReported, nodeLeaseKey, nodeLeasePath, reportedBy, testimonyAbout } from "./testimony.ts";

/** The period in which this leader waits for a renewal. */
type Suspicion = {
  /** On its monotonic clock. */
  readonly sinceMs: number;
  /** The version that the node's Lease had then. */
  readonly leaseVersion: string | undefined;
  readonly isSecondPeriod: boolean;
};

/** A node that most of its witnesses cannot reach. */
type Suspect = { readonly node: Node; readonly lease: Lease | undefined; readonly missing: readonly string[] };

/** Reconciles one Node. */
export function planNodeLoss(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const node = view.get(resources.nodes, key);
  if (node === undefined) return idlePlan();
  const reason = unreachableConditionOf(node)?.reason;
  const isMissed = isReported(view, key, context.monoMs);
  // One report is enough to keep the verdict, since a change of witnesses or a restart of one is no news of the node.
  if (isNodeLost(node) && isMissed) return idlePlan();
  const { missing, isMajority } = testimonyAbout(view, key, context.monoMs);
  // Witnesses fall silent, and are replaced, without a change that names this node.
  const isListed = view.by(resources.leases, "unreachable", key).length > 0;
  const recheck = isListed ? { wakeAtMs: context.nowMs + recheckMs } : {};
  if (!isMajority) return { ...(reason === undefined ? idlePlan() : withdraw(node)), ...recheck };
  const suspect = { node, lease: view.get(resources.leases, nodeLeaseKey(key)), missing };
  if (reason === unreachableReasons.suspected) return awaitAnswer(view, suspect, context);
  const isAnswering = reason === unreachableReasons.answering && !isOverdue(view, suspect.lease, context.monoMs);
  return { ...(isAnswering ? idlePlan() : record(suspect, "suspected", context)), ...recheck };
}

function awaitAnswer(view: ObjectView, suspect: Suspect, context: PlanContext): Plan {
  const { answers, monoMs, nowMs } = context;
  const name = keyOf(suspect.node);
  const leaseVersion = suspect.lease?.metadata.resourceVersion;
  const memory = (context.memory as Suspicion | undefined) ?? { sinceMs: monoMs, leaseVersion, isSecondPeriod: false };
  const wait = (ms: number): Plan => ({ ...idlePlan(), memory, wakeAtMs: nowMs + ms });
  // One renewal may be a regular one, from a node that can still send on an open connection but hears nothing.
  const renewed = (version: string | undefined): Plan =>
    memory.isSecondPeriod
      ? record(suspect, "answering", context)
      : { ...wait(suspectAnswerMs), memory: { sinceMs: monoMs, leaseVersion: version, isSecondPeriod: true } };
  // After a read, the view may be behind the version that is known.
  if (Number(leaseVersion) > Number(memory.leaseVersion ?? 0)) return renewed(leaseVersion);
  if (monoMs - memory.sinceMs < suspectAnswerMs) return wait(memory.sinceMs + suspectAnswerMs - monoMs);
  // A kubelet that does not watch for the suspicion answers only with its next regular renewal.
  if (unreachableNodesIn(suspect.lease) === undefined && !isOverdue(view, suspect.lease, monoMs))
    return wait(recheckMs);
  // The view may lag behind an answer, or behind a witness that has withdrawn its report.
  const asks = [name, ...suspect.missing].map(nodeLeasePath);
  if (asks.some((path) => answers?.get(path) === undefined)) return { ...idlePlan(), asks, memory };
  const read = asks.map((path) => answers?.get(path));
  // An API server that cannot answer now may not have been able to take the renewal either, so the wait starts again.
  if (read.some((answer) => answer?.ok === false && answer.code !== 404))
    return { ...idlePlan("cannot read the Leases"), wakeAtMs: nowMs + recheckMs };
  const [own, ...witnesses] = read.map((answer) => (answer?.ok === true ? (answer.object as Lease) : undefined));
  if (own !== undefined && own.metadata.resourceVersion !== memory.leaseVersion)
    return renewed(own.metadata.resourceVersion);
  if (!witnesses.every((lease) => reportedBy(lease).includes(name))) return wait(recheckMs);
  return record(suspect, "lost", context);
}

const outcomes = {
  suspected: "its kubelet has been asked to answer",
  answering: "its kubelet still answers",
  lost: "its kubelet does not answer",
} as const;

function record({ node, missing }: Suspect, state: keyof typeof outcomes, { nowMs }: PlanContext): Plan {
  const message = `${missing.join(", ")} cannot reach this node, and ${outcomes[state]}`;
  const condition: NodeCondition = {
    type: unreachableCondition,
    status: "True",
    reason: unreachableReasons[state],
    message,
    lastTransitionTime: unreachableConditionOf(node)?.lastTransitionTime ?? formatTime(nowMs),
  };
  const conditions = state === "lost" ? silentConditions(node, nowMs) : (node.status?.conditions ?? []);
  const status = { ...node.status, conditions: [...withoutUnreachable(conditions), condition] };
  const write = updateOf(resources.nodes, { ...node, status }, "status");
  if (state !== "lost") return { steps: [[write]], why: message };
  const event = eventAbout(resources.nodes, node, { type: "Warning", reason: unreachableReasons.lost, message });
  return { steps: [[{ ...write, event }]], why: message };
}

function withdraw(node: Node): Plan {
  const status = { ...node.status, conditions: withoutUnreachable(node.status?.conditions ?? []) };
  return {
    steps: [[updateOf(resources.nodes, { ...node, status }, "status")]],
    why: "its witnesses no longer report it as unreachable",
  };
}

function withoutUnreachable(conditions: readonly NodeCondition[]): readonly NodeCondition[] {
  return conditions.filter(({ type }) => type !== unreachableCondition);
}
