// Pod garbage collector: force-deletes pods that no kubelet will finish. Those are pods whose node no longer exists, and
// terminating pods that were never scheduled or whose node is marked out of service. It also limits the number of finished pods.
import {
  type Action,
  type ControllerSpec,
  formatTime,
  idlePlan,
  isTerminating,
  keyOf,
  type Node,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  trigger,
  viewIndex,
} from "@keelson/api";
import { finishedPodsCheckMs, finishedPodsMax, orphanQuarantineMs } from "../limits.ts";
import { podsByNode } from "../shared/indexes.ts";
import { createdMs, isFinished } from "../shared/pods.ts";

/** The key for the limit on finished pods. A pod's key always has a slash. */
const finishedKey = "finished";
const finishedPods = viewIndex(resources.pods, finishedKey, (pod) =>
  isFinished(pod) && !isTerminating(pod) ? [""] : [],
);

export const podGarbageCollector: ControllerSpec = {
  name: "pod-garbage-collector",
  component: "pod-garbage-collector",
  indexes: [podsByNode, finishedPods],
  triggers: [
    trigger(resources.pods, ({ object, previous }) =>
      object !== undefined && isFinished(object) && (previous === undefined || !isFinished(previous))
        ? [finishedKey]
        : [],
    ),
    trigger(resources.pods, ({ key, object }, view) =>
      object !== undefined && hasNoKubelet(view, object) ? [key] : [],
    ),
    trigger(resources.nodes, (change, view) =>
      change.kind === "deleted" || isOutOfService(change.object)
        ? view.by(resources.pods, "node", change.key).map(keyOf)
        : [],
    ),
  ],
  plan: (view, key, context) =>
    key === finishedKey ? planFinishedPods(view, context) : planPodGarbage(view, key, context),
};

/** Deletes the finished pods beyond the limit: evicted ones first, then the oldest. */
function planFinishedPods(view: ObjectView, { nowMs, memory }: PlanContext): Plan {
  // The check visits every finished pod, so it runs once per interval however many pods finish.
  const dueMs = typeof memory === "number" ? Math.min(memory, nowMs + finishedPodsCheckMs) : nowMs;
  if (dueMs > nowMs) return { ...idlePlan(), wakeAtMs: dueMs, memory };
  const next = { memory: nowMs + finishedPodsCheckMs };
  const pods = view.by(resources.pods, finishedKey, "");
  if (pods.length <= finishedPodsMax) return { ...idlePlan(), ...next };
  const ranked = pods
    .map((pod) => ({ pod, rank: pod.status?.reason === "Evicted" ? 0 : 1, atMs: createdMs(pod) }))
    .sort((a, b) => a.rank - b.rank || a.atMs - b.atMs);
  const deletions = ranked.slice(0, pods.length - finishedPodsMax).flatMap(({ pod }) => forcedRemoval(pod).flat());
  return { steps: [deletions], ...next, why: `${pods.length} pods have finished: delete ${deletions.length}` };
}

/** Whether the pod has no kubelet that could finish it. */
function hasNoKubelet(view: ObjectView, pod: Pod): boolean {
  const node = pod.spec?.nodeName ?? "";
  if (node === "") return isTerminating(pod);
  const found = view.get(resources.nodes, node);
  return found === undefined || (isTerminating(pod) && isOutOfService(found));
}

/** An administrator has confirmed that the node is off, so its pods can safely be replaced. */
function isOutOfService({ spec, status }: Node): boolean {
  const isReady = status?.conditions?.some((one) => one.type === "Ready" && one.status === "True") === true;
  return !isReady && spec?.taints?.some(({ key }) => key === "node.kubernetes.io/out-of-service") === true;
}

/** Reconciles one Pod. */
function planPodGarbage(view: ObjectView, key: string, context: PlanContext): Plan {
  const pod = view.get(resources.pods, key);
  if (pod === undefined || !hasNoKubelet(view, pod)) return idlePlan();
  // Only finalizers hold it.
  if (isFinished(pod) && pod.metadata.deletionGracePeriodSeconds === 0) return idlePlan();
  const node = pod.spec?.nodeName ?? "";
  if (node === "") return { steps: forcedRemoval(pod), why: "is terminating and was never bound to a node" };
  if (view.get(resources.nodes, node) !== undefined)
    return { steps: forcedRemoval(pod), why: `its node ${node} is out of service` };
  // The node may not be in the cache yet, or may be about to register again.
  const quietMs = context.monoMs - (view.seenMs(resources.pods, key) ?? context.monoMs);
  if (quietMs < orphanQuarantineMs)
    return { steps: [], wakeAtMs: context.nowMs + orphanQuarantineMs - quietMs, why: "" };
  const condition = {
    type: "DisruptionTarget",
    status: "True",
    reason: "DeletionByPodGC",
    message: "PodGC: node no longer exists",
    lastTransitionTime: formatTime(context.nowMs),
  };
  return { steps: forcedRemoval(pod, { conditions: [condition] }), why: `its node ${node} does not exist` };
}

/** Fails the pod first: a Job may be waiting for its final phase, and holds it with a finalizer until then. */
export function forcedRemoval(pod: Pod, status: object = {}): Plan["steps"] {
  const { uid, resourceVersion } = pod.metadata;
  const target = { type: resources.pods, key: keyOf(pod) };
  // The resourceVersion keeps a pod that has just succeeded from being reported as failed.
  const patch = { metadata: { uid, resourceVersion }, status: { ...status, phase: "Failed" } };
  const fail: Action = { verb: "patch", ...target, patchType: "strategic", patch, subresource: "status" };
  const remove: Action = { verb: "delete", ...target, uid, gracePeriodSeconds: 0 };
  return isFinished(pod) ? [[remove]] : [[fail], [remove]];
}
