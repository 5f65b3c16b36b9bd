// A workload needs all its pods, and needs them ready.
import { conditionOf, fieldAt, type JsonObject, listAt, numberAt, textAt } from "@keelson/api";
import { warningsOf } from "../cluster/events.ts";
import { type Found, isResource } from "../cluster/object-ref.ts";
import { isActive, isFinished, isPodHealthy } from "../cluster/pods.ts";
import { timeAt, writtenMs } from "../cluster/times.ts";
import { ownedBy, replicaSetsOf, replicasOf } from "../cluster/workloads.ts";
import { reactionGraceMs, startGraceMs } from "../limits.ts";
import { type Context, isYoung, type Problem, problemsOf, type Rule } from "../rule.ts";
import { rejectionProblem } from "./admission.ts";
import { stoppedComponent } from "./control-plane.ts";
import { hasJustEnded, repeatedEvictions } from "./eviction.ts";
import { podProblems } from "./pods.ts";

/** A Deployment needs its ReplicaSets to be rolled out. */
export const deploymentProblems: Rule = (context, found) => {
  const { ref, object } = found;
  const wanted = replicasOf(object);
  const updated = statusCount(object, "updatedReplicas");
  const available = statusCount(object, "availableReplicas");
  const active = replicaSetsOf(context.cluster, found).filter(
    (set) => replicasOf(set.object) + statusCount(set.object, "replicas") > 0,
  );
  const causes = [...unobserved(context, found), ...problemsOf(context, active)];
  if (fieldAt(object, "spec", "paused") === true) {
    const field = { ref, path: "spec.paused", value: "true" };
    return [{ ref, reason: "Paused", summary: "is paused", severity: "intended", field }, ...causes];
  }
  if (updated === wanted && available === wanted && statusCount(object, "replicas") === wanted) return causes;
  const detail = `${updated} of ${wanted} replicas are updated, ${available} available`;
  const progress = conditionOf(object, "Progressing");
  const isOverdue = textAt(progress, "reason") === "ProgressDeadlineExceeded";
  const severity = isOverdue ? "failing" : severityWithout(context, found, causes);
  return [{ ref, reason: "RollingOut", summary: "is not rolled out", detail, severity, causes }];
};

/** ReplicaSets, ReplicationControllers, StatefulSets, DaemonSets and Jobs need their pods. */
export const podOwnerProblems: Rule = (context, found) => {
  const { ref, object } = found;
  if (fieldAt(object, "spec", "suspend") === true) return [suspension(found)];
  if (textAt(conditionOf(object, "Complete"), "status") === "True") return [];
  const pods = ownedBy(context.cluster, found, "pods");
  const progress = progressOf(found);
  const active = pods.filter((pod) => isActive(pod.object));
  const finished = ref.resource === "jobs" ? [] : pods.filter((pod) => isFinished(pod.object));
  const evictions = repeatedEvictions(context, finished);
  if (progress === undefined) return [...podProblems(context, active), ...evictions];
  const { wanted, ...words } = progress;
  if (active.length < wanted) {
    // An Event outlives its problem. It counts only if no pod explains why the next one is missing.
    const warnings = active.every((pod) => isPodHealthy(pod.object)) ? warningsOf(context.cluster, found) : [];
    const rejection =
      textAt(conditionOf(object, "ReplicaFailure"), "message") ||
      warnings.find((warning) => warning.reason === "FailedCreate")?.message;
    if (rejection !== undefined) return [rejectionProblem(context, found, rejection)];
  }
  // Pods that ended long ago explain something only if there are no others.
  const isCurrent = (pod: Found): boolean =>
    ref.resource === "jobs" ||
    !isFinished(pod.object) ||
    (evictions.length === 0 && (active.length === 0 || hasJustEnded(context, pod)));
  const causes = [
    ...(active.length < wanted ? unobserved(context, found) : []),
    ...podProblems(context, pods.filter(isCurrent)),
    ...evictions,
  ];
  if (words.reason === "JobRunning" && causes.length === 0) return [];
  return [{ ref, severity: severityWithout(context, found, causes), ...words, causes }];
};

/** The problem of a suspended Job or CronJob. */
export function suspension({ ref }: Found): Problem {
  const field = { ref, path: "spec.suspend", value: "true" };
  return { ref, reason: "Suspended", summary: "is suspended", severity: "intended", field };
}

type Progress = Pick<Problem, "reason" | "summary" | "detail" | "severity" | "sinceMs" | "endedMs"> & {
  readonly wanted: number;
};

/** How far a workload is from its goal, or undefined if it has reached it. */
function progressOf({ ref, object }: Found): Progress | undefined {
  if (isResource(ref, "jobs.batch")) {
    const failed = conditionOf(object, "Failed");
    if (textAt(failed, "status") !== "True") return { reason: "JobRunning", summary: "has not finished", wanted: 1 };
    const words = { summary: "has failed", detail: textAt(failed, "message") };
    return {
      reason: "JobFailed",
      ...words,
      severity: "failing",
      sinceMs: timeAt(failed, "lastTransitionTime"),
      endedMs: timeAt(failed, "lastTransitionTime"),
      wanted: 0,
    };
  }
  const isDaemonSet = isResource(ref, "daemonsets.apps");
  const wanted = isDaemonSet ? statusCount(object, "desiredNumberScheduled") : replicasOf(object);
  const ready = statusCount(object, isDaemonSet ? "numberReady" : "readyReplicas");
  return ready >= wanted
    ? undefined
    : { reason: "PodsNotReady", summary: `has ${ready} of ${wanted} pods ready`, wanted };
}

/** The controller manager, if it has not seen a workload's latest spec for a while. */
function unobserved(context: Context, { ref, object }: Found): readonly Problem[] {
  const generation = numberAt(object, "metadata", "generation") ?? 0;
  const hasStatus = statusCount(object, "replicas") > 0 || listAt(object, "status", "conditions").length > 0;
  const isSeen = (numberAt(object, "status", "observedGeneration") ?? (hasStatus ? generation : 0)) >= generation;
  // A Job's status has no observed generation.
  if (isSeen || ref.resource === "jobs" || isYoung(context, writtenMs(object), reactionGraceMs)) return [];
  return stoppedComponent(context, "kube-controller-manager");
}

/** With causes, they decide. Without, the counts may only lag behind a recent change. */
function severityWithout(context: Context, { object }: Found, causes: readonly Problem[]): Problem["severity"] {
  if (causes.length > 0) return undefined;
  const progressMs = timeAt(conditionOf(object, "Progressing"), "lastUpdateTime");
  return [writtenMs(object), progressMs].some((atMs) => isYoung(context, atMs, startGraceMs))
    ? "progressing"
    : "failing";
}

function statusCount(object: JsonObject, field: string): number {
  return numberAt(object, "status", field) ?? 0;
}
