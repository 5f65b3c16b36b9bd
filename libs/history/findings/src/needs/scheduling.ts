// A pod needs a scheduler, and a node that fits.
import { conditionOf, listAt, objectsAt, textAt } from "@keelson/api";
import { eventsOf } from "../cluster/events.ts";
import { builtinRef, type Found, isResource } from "../cluster/object-ref.ts";
import { type Need, startNeedsOf } from "../cluster/references.ts";
import { createdMs, timeAt } from "../cluster/times.ts";
import { templateField } from "../cluster/workloads.ts";
import { leaselessGraceMs, reactionGraceMs, scaleUpGraceMs } from "../limits.ts";
import { type Context, isYoung, type Problem, severityOf } from "../rule.ts";
import { stoppedComponent } from "./control-plane.ts";
import { placementProblems } from "./placement.ts";
import { unmetNeeds } from "./references.ts";

/** Why a pod has no node. */
export function schedulingProblem(context: Context, pod: Found): Problem {
  const { cluster } = context;
  const { ref, object } = pod;
  const gates = listAt(object, "spec", "schedulingGates").map((gate) => textAt(gate, "name"));
  if (gates.length > 0) {
    const field = templateField(cluster.workloadOf(pod), "schedulingGates", gates.join(", "));
    return { ref, reason: "SchedulingGated", summary: `is held by the scheduling gate ${field.value}`, field };
  }
  const condition = conditionOf(object, "PodScheduled");
  const detail = textAt(condition, "message");
  const isAboutClaims = detail === "" || /persistentvolume|persistent volume/i.test(detail);
  const needs = startNeedsOf(object).filter((need) => isResource(need.ref, "persistentvolumeclaims"));
  // A claim that is stuck keeps its pod off every node, whatever words the scheduler has for that.
  const claims = unmetNeeds(context, pod, { needs: [...needs, ...ephemeralClaimsOf(context, pod)] }).filter(
    (claim) => isAboutClaims || severityOf(claim) === "failing",
  );
  if (detail === "") return awaitingScheduler(context, pod, claims);
  const sinceMs = timeAt(condition, "lastTransitionTime");
  const own = { ref, reason: "Unschedulable", summary: "cannot be scheduled", detail, sinceMs } as const;
  const scaleUp = eventsOf(cluster, pod).find(({ reason }) => ["TriggeredScaleUp", "Nominated"].includes(reason));
  if (scaleUp !== undefined && isYoung(context, sinceMs, scaleUpGraceMs))
    return { ...own, severity: "progressing", evidence: [{ source: "event", ref, text: scaleUp.message }] };
  const causes = [...claims, ...(isAboutClaims && claims.length > 0 ? [] : placementProblems(context, pod, detail))];
  return { ...own, severity: "failing", facts: { error: detail }, causes };
}

/** The claims that Kubernetes has created from the templates in a pod's volumes. */
function ephemeralClaimsOf({ cluster }: Context, { ref, object }: Found): readonly Need[] {
  return objectsAt(object, "spec", "volumes")
    .filter((volume) => volume["ephemeral"] !== undefined)
    .map((volume) => textAt(volume, "name"))
    .map((name) => ({
      ref: builtinRef("persistentvolumeclaims", ref.namespace, `${ref.name}-${name}`),
      key: "",
      path: `volumes[${name}]`,
    }))
    .filter((need) => cluster.get(need.ref) !== undefined);
}

/** The problem of a pod at which no scheduler has looked. */
function awaitingScheduler(context: Context, pod: Found, claims: readonly Problem[]): Problem {
  const { ref, object } = pod;
  const scheduler = textAt(object, "spec", "schedulerName") || "default-scheduler";
  const sinceMs = createdMs(object);
  const own = { ref, reason: "AwaitingScheduler", summary: `waits for the scheduler ${scheduler}`, sinceMs } as const;
  // The scheduler is silent also while it waits for a volume that it has asked for.
  if (claims.some((claim) => severityOf(claim) !== "intended")) return { ...own, causes: claims };
  const isDefault = scheduler === "default-scheduler";
  const causes =
    isDefault && !isYoung(context, sinceMs, leaselessGraceMs) ? stoppedComponent(context, "kube-scheduler") : [];
  if (causes.length === 0 && isYoung(context, sinceMs, reactionGraceMs)) return { ...own, severity: "progressing" };
  return isDefault
    ? { ...own, causes }
    : { ...own, field: templateField(context.cluster.workloadOf(pod), "schedulerName", scheduler) };
}
