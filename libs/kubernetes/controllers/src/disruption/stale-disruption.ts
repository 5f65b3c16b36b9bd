// Withdraws a pod's DisruptionTarget condition if no deletion follows it. A later failure of the pod would otherwise be
// taken for a disruption, and a Job's failure policy might ignore it.
import {
  formatTime,
  idlePlan,
  parseTime,
  resources,
  trigger,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
} from "@keelson/api";
import { disruptionMs } from "../limits.ts";
import { isActive, podCondition } from "../shared/pods.ts";
import { updateOf } from "../shared/update.ts";

const conditionType = "DisruptionTarget";
/** Distinguishes the keys of pods from those of budgets, which the same controller reconciles. */
const keyPrefix = "pods|";

export const staleDisruptionTrigger = trigger(resources.pods, ({ key, object }) =>
  object !== undefined && markedAtMs(object) !== undefined ? [keyPrefix + key] : [],
);

/** Undefined if the key is not a pod's. */
export function planStaleDisruption(view: ObjectView, key: ObjectKey, { nowMs }: PlanContext): Plan | undefined {
  if (!key.startsWith(keyPrefix)) return undefined;
  const pod = view.get(resources.pods, key.slice(keyPrefix.length));
  const sinceMs = pod === undefined ? undefined : markedAtMs(pod);
  if (pod === undefined || sinceMs === undefined) return idlePlan();
  if (sinceMs + disruptionMs > nowMs) return { ...idlePlan(), wakeAtMs: sinceMs + disruptionMs };
  const withdrawn = { type: conditionType, status: "False", lastTransitionTime: formatTime(nowMs) };
  const conditions = (pod.status?.conditions ?? []).map((one) => (one.type === conditionType ? withdrawn : one));
  const status = updateOf(resources.pods, { ...pod, status: { ...pod.status, conditions } }, "status");
  return { steps: [], status, why: "was marked for a disruption that did not happen" };
}

/** The kubelet's own mark needs no deletion: it is already stopping the pod. */
function markedAtMs(pod: Pod): number | undefined {
  const condition = podCondition(pod, conditionType);
  if (condition?.status !== "True" || condition.reason === "TerminationByKubelet" || !isActive(pod)) return undefined;
  return parseTime(condition.lastTransitionTime) ?? 0;
}
