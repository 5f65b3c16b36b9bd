// Taint eviction: deletes a pod whose node has a NoExecute taint, immediately or when its tolerationSeconds expire.
// Removing the taint in time cancels the eviction.
import {
  type Action,
  type ControllerSpec,
  formatTime,
  idlePlan,
  isTerminating,
  keyOf,
  type Node,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  type Taint,
  tolerates,
  type Toleration,
  trigger,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { podsByNode } from "../shared/indexes.ts";
import { sameJson } from "../shared/names.ts";
import { createdMs, podCondition } from "../shared/pods.ts";

const lostNodeTaints: ReadonlySet<string> = new Set(["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"]);
export const unreachableTaint: Taint = { key: "node.kubernetes.io/unreachable", effect: "NoExecute" };
/** For how long a pod tolerates those taints, unless it says otherwise. */
export const defaultTolerationSeconds = 300;

export const taintEvictionController: ControllerSpec = {
  name: "taint-eviction",
  component: "taint-eviction-controller",
  indexes: [podsByNode],
  triggers: [
    trigger(resources.pods, ({ key, object }, view) =>
      object !== undefined && noExecute(nodeOf(view, object)?.spec?.taints).length > 0 ? [key] : [],
    ),
    trigger(resources.nodes, (change, view) => {
      const before = noExecute(change.previous?.spec?.taints);
      const after = noExecute(change.object?.spec?.taints);
      return sameJson(before, after) ? [] : view.by(resources.pods, "node", change.key).map(keyOf);
    }),
  ],
  plan: (view, key, context) => planEviction(view, key, context),
};

/** The timeout takes the place of the default five minutes for which a pod tolerates a lost node. */
export function taintEvictionWithTimeout(timeoutMs: number): ControllerSpec {
  const adjust = (toleration: Toleration): Toleration =>
    lostNodeTaints.has(toleration.key ?? "") && toleration.tolerationSeconds === defaultTolerationSeconds
      ? { ...toleration, tolerationSeconds: timeoutMs / 1000 }
      : toleration;
  return { ...taintEvictionController, plan: (view, key, context) => planEviction(view, key, context, adjust) };
}

function nodeOf(view: ObjectView, { spec }: Pod): Node | undefined {
  return spec?.nodeName === undefined ? undefined : view.get(resources.nodes, spec.nodeName);
}

/** Reconciles one Pod. */
function planEviction(
  view: ObjectView,
  key: string,
  context: PlanContext,
  adjust = (toleration: Toleration): Toleration => toleration,
): Plan {
  const pod = view.get(resources.pods, key);
  const node = pod === undefined ? undefined : nodeOf(view, pod);
  const taints = noExecute(node?.spec?.taints);
  if (pod === undefined || isTerminating(pod) || taints.length === 0) return idlePlan();
  const deadline = evictionTime(taints, pod, (pod.spec?.tolerations ?? []).map(adjust), context.nowMs);
  if (deadline === undefined) return idlePlan();
  if (deadline > context.nowMs)
    return {
      steps: [],
      wakeAtMs: deadline,
      why: `tolerates the taints of ${pod.spec?.nodeName ?? ""} until ${formatTime(deadline)}`,
    };
  const { name = "", namespace = "", uid } = pod.metadata;
  const remove: Action = {
    verb: "delete",
    type: resources.pods,
    key,
    uid,
    event: eventAbout(resources.pods, pod, {
      reason: "TaintManagerEviction",
      message: `Marking for deletion Pod ${namespace}/${name}`,
    }),
  };
  return {
    steps: [[disruption(pod, context.nowMs)], [remove]],
    why: `does not tolerate ${taints.map((taint) => taint.key).join(", ")} of ${pod.spec?.nodeName ?? ""}`,
  };
}

function noExecute(taints: readonly Taint[] | undefined): readonly Taint[] {
  return (taints ?? []).filter((taint) => taint.effect === "NoExecute");
}

/** When the pod must be evicted; undefined if it may stay. */
export function evictionTime(
  taints: readonly Taint[],
  pod: Pod,
  tolerations: readonly Toleration[],
  nowMs: number,
): number | undefined {
  // For a pod scheduled after the taint was added, the toleration starts at scheduling.
  const bound = podCondition(pod, "PodScheduled")?.lastTransitionTime;
  const boundMs = parseTime(bound) ?? createdMs(pod);
  let earliest: number | undefined;
  for (const taint of taints) {
    const matching = tolerations.filter((toleration) => tolerates(toleration, taint));
    if (matching.length === 0) return nowMs;
    const seconds = Math.min(
      ...matching.map(({ tolerationSeconds }) =>
        tolerationSeconds === undefined ? Infinity : Math.max(0, Number(tolerationSeconds)),
      ),
    );
    if (seconds === Infinity) continue;
    const atMs = Math.max(parseTime(taint.timeAdded) ?? nowMs, boundMs) + seconds * 1000;
    earliest = Math.min(earliest ?? Infinity, atMs);
  }
  return earliest;
}

const byNodeTaint = { reason: "DeletionByTaintManager", message: "Taint manager: deleting due to NoExecute taint" };

/** Sets the pod's DisruptionTarget condition. */
export function disruption(pod: Pod, nowMs: number, cause = byNodeTaint): Action {
  const { uid } = pod.metadata;
  const condition = {
    type: "DisruptionTarget",
    status: "True",
    ...cause,
    lastTransitionTime: formatTime(nowMs),
  };
  return {
    verb: "patch",
    type: resources.pods,
    key: keyOf(pod),
    patchType: "strategic",
    patch: { metadata: { uid }, status: { conditions: [condition] } },
    subresource: "status",
  };
}
