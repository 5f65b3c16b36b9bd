// A pod needs to stay within its limits of disk, on a node that is not short of memory or disk.
import { conditionOf, textAt } from "@keelson/api";
import { warningsOf } from "../cluster/events.ts";
import { builtinRef, type Found } from "../cluster/object-ref.ts";
import { createdMs, timeAt } from "../cluster/times.ts";
import { templateField } from "../cluster/workloads.ts";
import { evictionWindowMs } from "../limits.ts";
import { type Context, isYoung, type Problem, problemsAt } from "../rule.ts";

/** Why the kubelet ended a pod or refused it, or "". A pod that exits cleanly when it is evicted has only the Event. */
function evictionOf({ cluster }: Context, pod: Found): string {
  const reason = textAt(pod.object, "status", "reason");
  if (reason !== "") return `${reason}: ${textAt(pod.object, "status", "message")}`;
  const event = warningsOf(cluster, pod).find((warning) => warning.reason === "Evicted");
  return event === undefined ? "" : `Evicted: ${event.message}`;
}

/** Whether a pod has ended so recently that it may belong to a present problem. Evicted pods stay for weeks. */
export function hasJustEnded(context: Context, { object }: Found): boolean {
  return isYoung(
    context,
    timeAt(conditionOf(object, "Ready"), "lastTransitionTime") ?? createdMs(object),
    evictionWindowMs,
  );
}

/** The problem of a workload whose pods are evicted again and again, also while a replacement is ready. */
export function repeatedEvictions(context: Context, finished: readonly Found[]): readonly Problem[] {
  const [first, ...others] = finished.filter(
    (pod) => hasJustEnded(context, pod) && evictionOf(context, pod).startsWith("Evicted"),
  );
  return first === undefined || others.length === 0
    ? []
    : [{ ...evictionProblem(context, first), similar: others.length }];
}

/** The problem of a pod that the kubelet has ended or refused. */
export function evictionProblem(context: Context, pod: Found): Problem {
  const { ref, object } = pod;
  const error = evictionOf(context, pod);
  const causes = problemsAt(context, builtinRef("nodes", "", textAt(object, "spec", "nodeName"))).filter(
    ({ reason }) => reason === "NodeUnderPressure",
  );
  if (/exceed\w* (?:the|its) .*limit/.test(error)) {
    const workload = context.cluster.workloadOf(pod);
    const [, volume, limit = ""] = /volume "([^"]+)" exceeds the limit "([^"]*)"/.exec(error) ?? [];
    const field = templateField(workload, volume ? `volumes[${volume}].emptyDir.sizeLimit` : "containers", limit);
    const summary = `writes more to ${volume ? `the volume ${volume}` : "its node's disk"} than its limit allows`;
    causes.push({ ref: workload.ref, reason: "VolumeFull", summary, detail: error, field });
  }
  return {
    ref,
    reason: "PodFailed",
    summary: "has failed",
    detail: error,
    facts: { failure: "evicted", error },
    causes,
  };
}
