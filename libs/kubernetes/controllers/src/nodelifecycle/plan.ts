// Node lifecycle: a node without a heartbeat for the grace period becomes Unknown, its pods are marked not ready, and
// it is tainted until it recovers. A heartbeat is an update of its Lease or status, timed on arrival with our own
// monotonic clock, so that no node's clock is trusted. The view may lag, so the Lease is read from the API before a node
// becomes Unknown.
import {
  fenceOf,
  formatTime,
  idlePlan,
  isNodeLost,
  keyOf,
  parseTime,
  resources,
  type Action,
  type Lease,
  type Node,
  type NodeCondition,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  type Taint,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { freshReportMs, othersRecheckMs, recheckMs } from "../limits.ts";
import { sameJson } from "../shared/names.ts";
import { isReady } from "../shared/pods.ts";
import { outageExtent, type OutageExtent, type OutageRule } from "./outage.ts";

const type = resources.nodes;
const leaseNamespace = "kube-node-lease";
/** Upstream stops evictions only in a zone of at most 50 nodes. */
const outageRule: OutageRule = { isDown: (node) => !isNodeReady(node), zoneNodesMax: 50 };

export type NodeLifecycleOptions = {
  /** Time without a heartbeat after which a node becomes Unknown. */
  readonly monitorGraceMs: number;
  /** The grace period for a node that has never reported. */
  readonly startupGraceMs: number;
};

/** A version of the node's Lease that a read showed before the view did, and the monotonic time of that read. */
type LiveRenewal = { readonly version: string | undefined; readonly seenMs: number };

/** Reconciles one Node. */
export function planNode(options: NodeLifecycleOptions, view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const node = view.get(type, key);
  if (node === undefined) return idlePlan();
  const leaseKey = `${leaseNamespace}/${key}`;
  const leaseMs = view.seenMs(resources.leases, leaseKey);
  const viewedMs = Math.max(
    leaseMs ?? -Infinity,
    statusSeenMs(view, node, { context, options, hasLease: leaseMs !== undefined }),
  );
  const graceMs = readyCondition(node) === undefined ? options.startupGraceMs : options.monitorGraceMs;
  const remembered = context.memory as LiveRenewal | undefined;
  let renewal = remembered !== undefined && remembered.seenMs > viewedMs ? remembered : undefined;
  if (context.monoMs - (renewal?.seenMs ?? viewedMs) >= graceMs && readyCondition(node)?.status !== "Unknown") {
    const path = `/apis/coordination.k8s.io/v1/namespaces/${leaseNamespace}/leases/${key}`;
    const answer = context.answers?.get(path);
    if (answer === undefined) return { ...idlePlan(), asks: [path], memory: renewal };
    // An API server that cannot answer now may not have been able to record the heartbeats either.
    if (!answer.ok && (answer.code === 0 || answer.code === 429 || answer.code >= 500))
      return {
        ...idlePlan(`cannot read its Lease: ${answer.message}`),
        memory: renewal,
        wakeAtMs: context.nowMs + recheckMs,
      };
    const version = answer.ok ? (answer.object as Lease).metadata.resourceVersion : undefined;
    const known = [renewal?.version, view.get(resources.leases, leaseKey)?.metadata.resourceVersion];
    if (version !== undefined && !known.includes(version)) renewal = { version, seenMs: context.monoMs };
  }
  const silentMs = context.monoMs - (renewal?.seenMs ?? viewedMs);
  const plan = planForSilence(view, node, { context, silentMs, graceMs });
  return renewal === undefined ? plan : { ...plan, memory: renewal };
}

type Silence = { readonly context: PlanContext; readonly silentMs: number; readonly graceMs: number };

/** The node's conditions, taints and pods, given the time since its last heartbeat. */
function planForSilence(view: ObjectView, node: Node, { context, silentMs, graceMs }: Silence): Plan {
  const silent = silentMs >= graceMs || isNodeLost(node);
  const conditions = silent ? silentConditions(node, context.nowMs) : (node.status?.conditions ?? []);
  const nextNode: Node = { ...node, status: { ...node.status, conditions } };
  const ready = readyCondition(nextNode)?.status;
  const lost = (ready ?? "True") === "True" ? "few" : outageExtent(view, node, outageRule);
  const taints = nextTaints(nextNode, context.nowMs, lost);
  const steps: (readonly Action[])[] = [];
  const changed = !sameJson(conditions, node.status?.conditions ?? []);
  if (changed)
    steps.push([{ verb: "update", type, object: nextNode, subresource: "status", event: statusEvent(node) }]);
  // The status write makes a new version; the taints follow with the next plan.
  else if (!sameTaints(taints, node.spec?.taints ?? [])) steps.push([taintPatch(node, taints)]);
  // A responsive kubelet reports pod readiness itself, even if its node is NotReady.
  const staleReadyPods = silent ? view.by(resources.pods, "node", keyOf(node)).filter(isReady) : [];
  const freshMs = (pod: Pod): number =>
    (view.seenMs(resources.pods, keyOf(pod)) ?? -Infinity) + freshReportMs - context.monoMs;
  const pods = staleReadyPods.filter((pod) => freshMs(pod) <= 0);
  if (pods.length > 0 && !changed) steps.push(pods.map((pod) => notReady(pod, context.nowMs)));
  const nextMs = Math.min(
    silent ? Math.min(...staleReadyPods.map(freshMs).filter((ms) => ms > 0)) : graceMs - silentMs,
    (ready ?? "True") === "True" ? Infinity : othersRecheckMs,
  );
  const wake = Number.isFinite(nextMs) ? { wakeAtMs: context.nowMs + Math.max(1, nextMs) } : {};
  if (steps.length === 0) return { steps, ...wake, why: "" };
  return { steps, ...wake, why: describe(node, { silent, silentMs, ready, taints, pods: pods.length }) };
}

type StatusFacts = {
  readonly context: PlanContext;
  readonly options: NodeLifecycleOptions;
  readonly hasLease: boolean;
};

/**
 * When the kubelet's last status arrived. If the node has a Lease, a Node update counts only while its heartbeat
 * timestamp is recent, so that labelling a dead node does not keep it alive.
 */
function statusSeenMs(view: ObjectView, node: Node, { context, options, hasLease }: StatusFacts): number {
  const ready = readyCondition(node);
  if (ready?.reason === unknownReason || ready?.reason === neverReason) return -Infinity;
  const beat = parseTime(ready?.lastHeartbeatTime);
  if (hasLease && (beat === undefined || context.nowMs - beat > options.monitorGraceMs)) return -Infinity;
  return view.seenMs(type, node.metadata.name ?? "") ?? -Infinity;
}

export function isNodeReady(node: Node | undefined): boolean {
  return readyCondition(node)?.status === "True";
}

/** Whether the control plane has stopped hearing the node's kubelet. */
export function isNodeUnknown(node: Node): boolean {
  return readyCondition(node)?.status === "Unknown";
}

function readyCondition(node: Node | undefined): NodeCondition | undefined {
  return node?.status?.conditions?.find((condition) => condition.type === "Ready");
}

const unknownReason = "NodeStatusUnknown";
const neverReason = "NodeStatusNeverUpdated";
const observed = ["Ready", "MemoryPressure", "DiskPressure", "PIDPressure"];

/** The conditions of a node whose kubelet is not heard. */
export function silentConditions(node: Node, nowMs: number): readonly NodeCondition[] {
  const present = node.status?.conditions ?? [];
  const now = formatTime(nowMs);
  const kept = present.filter((condition) => !observed.includes(condition.type));
  const silent = observed.map((name): NodeCondition => {
    const before = present.find((condition) => condition.type === name);
    if (before === undefined) {
      return {
        type: name,
        status: "Unknown",
        reason: neverReason,
        message: "Kubelet never posted node status.",
        lastHeartbeatTime: node.metadata.creationTimestamp,
        lastTransitionTime: now,
      };
    }
    if (before.status === "Unknown") return before;
    return {
      ...before,
      status: "Unknown",
      reason: unknownReason,
      message: "Kubelet stopped posting node status.",
      lastTransitionTime: now,
    };
  });
  return [...kept, ...silent];
}

const notReadyKey = "node.kubernetes.io/not-ready";
const unreachableKey = "node.kubernetes.io/unreachable";
const unschedulableKey = "node.kubernetes.io/unschedulable";

/** Taints that follow from conditions: by type and status. */
const conditionTaints: readonly {
  readonly condition: string;
  readonly status: string;
  readonly key: string;
  readonly effects: readonly string[];
}[] = [
  { condition: "Ready", status: "False", key: notReadyKey, effects: ["NoSchedule", "NoExecute"] },
  { condition: "Ready", status: "Unknown", key: unreachableKey, effects: ["NoSchedule", "NoExecute"] },
  { condition: "MemoryPressure", status: "True", key: "node.kubernetes.io/memory-pressure", effects: ["NoSchedule"] },
  { condition: "DiskPressure", status: "True", key: "node.kubernetes.io/disk-pressure", effects: ["NoSchedule"] },
  { condition: "PIDPressure", status: "True", key: "node.kubernetes.io/pid-pressure", effects: ["NoSchedule"] },
  {
    condition: "NetworkUnavailable",
    status: "True",
    key: "node.kubernetes.io/network-unavailable",
    effects: ["NoSchedule"],
  },
];
const managedKeys = new Set([...conditionTaints.map(({ key }) => key), unschedulableKey]);

function nextTaints(node: Node, nowMs: number, lost: OutageExtent): readonly Taint[] {
  const present = node.spec?.taints ?? [];
  const wanted: Taint[] = [];
  const add = (key: string, effect: string): void => {
    const before = present.find((taint) => taint.key === key && taint.effect === effect);
    wanted.push(before ?? { key, effect, timeAdded: formatTime(nowMs) });
  };
  for (const { condition, status, key, effects } of conditionTaints) {
    if (node.status?.conditions?.find(({ type: name }) => name === condition)?.status === status)
      for (const effect of effects) {
        // During a large outage no new evictions start, but those in progress continue.
        const hasBegun = lost === "most" && present.some((taint) => taint.key === key && taint.effect === effect);
        if (effect !== "NoExecute" || lost === "few" || hasBegun) add(key, effect);
      }
  }
  // A kubelet can report Ready before it has killed its fenced pods, and no successor may start beside those.
  if (fenceOf(node)?.phase === "fenced" && !isNodeUnknown(node)) add(unreachableKey, "NoSchedule");
  if (node.spec?.unschedulable === true) add(unschedulableKey, "NoSchedule");
  // A node that has not reported yet keeps the taint its kubelet registered with.
  const reported = readyCondition(node) !== undefined;
  const others = present.filter((taint) => !managedKeys.has(taint.key) || (!reported && taint.key === notReadyKey));
  return [
    ...others.map((taint) => (lacksTimeAdded(taint) ? { ...taint, timeAdded: formatTime(nowMs) } : taint)),
    ...wanted,
  ];
}

/** A NoExecute taint without timeAdded, as `kubectl taint` sets it. tolerationSeconds needs that timestamp. */
function lacksTimeAdded({ effect, timeAdded }: Taint): boolean {
  return effect === "NoExecute" && timeAdded === undefined;
}

function sameTaints(a: readonly Taint[], b: readonly Taint[]): boolean {
  const id = (taint: Taint): string =>
    `${taint.key}=${taint.value ?? ""}:${taint.effect}${lacksTimeAdded(taint) ? "?" : ""}`;
  return sameJson([...a].map(id).sort(), [...b].map(id).sort());
}

function taintPatch(node: Node, taints: readonly Taint[]): Action {
  const { uid, resourceVersion, name = "" } = node.metadata;
  return {
    verb: "patch",
    type,
    key: name,
    patchType: "merge",
    patch: { metadata: { uid, resourceVersion }, spec: { taints: taints.length === 0 ? null : taints } },
  };
}

function notReady(pod: Pod, nowMs: number): Action {
  const { uid, resourceVersion, namespace = "", name = "" } = pod.metadata;
  const conditions = (pod.status?.conditions ?? []).map((condition) =>
    condition.type === "Ready" ? { ...condition, status: "False", lastTransitionTime: formatTime(nowMs) } : condition,
  );
  return {
    verb: "patch",
    type: resources.pods,
    key: `${namespace}/${name}`,
    patchType: "merge",
    patch: { metadata: { uid, resourceVersion }, status: { conditions } },
    subresource: "status",
    event: eventAbout(resources.pods, pod, { type: "Warning", reason: "NodeNotReady", message: "Node is not ready" }),
  };
}

function statusEvent(node: Node): NonNullable<Action["event"]> {
  const name = node.metadata.name ?? "";
  return eventAbout(type, node, { reason: "NodeNotReady", message: `Node ${name} status is now: NodeNotReady` });
}

function describe(
  node: Node,
  facts: {
    readonly silent: boolean;
    readonly silentMs: number;
    readonly ready: string | undefined;
    readonly taints: readonly Taint[];
    readonly pods: number;
  },
): string {
  const heard = facts.silent
    ? `no heartbeat for ${Math.round(facts.silentMs / 1000)} s`
    : `Ready=${facts.ready ?? "?"}`;
  const taints = facts.taints.map(({ key, effect }) => `${key}:${effect}`).join(" ");
  return `${node.metadata.name ?? ""} ${heard}; taints: ${taints === "" ? "none" : taints}${facts.pods > 0 ? `; ${facts.pods} pods not ready` : ""}`;
}
