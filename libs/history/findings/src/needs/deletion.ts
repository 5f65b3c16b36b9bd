// Why an object whose deletion was requested is still there.
import { conditionOf, isTerminating, listAt, stringsAt, textAt } from "@keelson/api";
import {
  builtinRef,
  displayName,
  type Found,
  isCustom,
  isResource,
  refKey,
  resourceName,
} from "../cluster/object-ref.ts";
import { referencesOf } from "../cluster/references.ts";
import { timeAt } from "../cluster/times.ts";
import { causesMax, deletionGraceMs } from "../limits.ts";
import { type Context, type Problem, problemsAt, problemsOf, type Rule } from "../rule.ts";
import { lostNodeAdvice } from "./lost-node.ts";
import { operatorProblems } from "./operator.ts";

/** The problem of an object that has a deletion timestamp. */
export const deletionProblems: Rule = (context, found) => {
  const { ref, object } = found;
  const sinceMs = timeAt(object, "metadata", "deletionTimestamp");
  // The timestamp is the end of the grace period, and so may lie in the future.
  const severity = context.cluster.nowMs < (sinceMs ?? 0) + deletionGraceMs ? "progressing" : "failing";
  const finalizers = stringsAt(object, "metadata", "finalizers");
  const causes = [...blockersOf(context, found)];
  if (finalizers.length > 0 && causes.length === 0)
    causes.push({
      ref,
      reason: "Finalizer",
      summary: `has the finalizer ${finalizers.join(", ")}, which its controller has not removed`,
      severity,
      field: { ref, path: "metadata.finalizers", value: finalizers.join(", ") },
      facts: { finalizer: finalizers[0] ?? "" },
      causes: isCustom(ref) ? operatorProblems(context, ref) : [],
    });
  const advice = isResource(ref, "pods") ? lostNodeAdvice(context, found) : undefined;
  return [{ ref, reason: "Terminating", summary: "is being deleted", severity, sinceMs, advice, causes }];
};

function blockersOf(context: Context, found: Found): readonly Problem[] {
  const { ref, object } = found;
  if (isResource(ref, "namespaces")) {
    const problems = problemsOf(context, contentsOf(context, ref.name));
    if (problems.length > 0) return problems;
    // The controller must list every resource to empty a namespace, so one API that is down holds up all of them.
    const isBlind = textAt(conditionOf(object, "NamespaceDeletionDiscoveryFailure"), "status") === "True";
    const apis = isBlind ? problemsOf(context, context.cluster.list("apiservices.apiregistration.k8s.io", "")) : [];
    return apis.length > 0 ? apis : namespaceProblems(found);
  }
  if (isResource(ref, "pods")) {
    const problems = problemsAt(context, builtinRef("nodes", "", textAt(object, "spec", "nodeName")));
    return problems.filter(({ reason }) => reason === "NodeNotReady");
  }
  if (isResource(ref, "persistentvolumes")) return claimOfVolume(context, found);
  if (!isResource(ref, "persistentvolumeclaims")) return [];
  const summary = `still uses ${displayName(ref)}`;
  return context.cluster
    .list("pods", ref.namespace)
    .filter((pod) => referencesOf(pod.object).some((reference) => refKey(reference.ref) === refKey(ref)))
    .slice(0, causesMax)
    .map((pod) => ({ ref: pod.ref, reason: "InUse", part: ref.name, summary, severity: "intended" }));
}

/** A volume stays as long as its claim does. */
function claimOfVolume({ cluster, examine }: Context, { ref, object }: Found): readonly Problem[] {
  const at = (field: string): string => textAt(object, "spec", "claimRef", field);
  const claim = cluster.get(builtinRef("persistentvolumeclaims", at("namespace"), at("name")));
  if (claim === undefined || textAt(claim.object, "spec", "volumeName") !== ref.name) return [];
  if (isTerminating(claim.object)) return examine(claim);
  return [
    {
      ref: claim.ref,
      reason: "InUse",
      part: ref.name,
      summary: `still uses ${displayName(ref)}`,
      severity: "intended",
    },
  ];
}

/** What a Namespace itself says, when none of its readable contents is stuck. */
function namespaceProblems({ ref, object }: Found): readonly Problem[] {
  const conditions = listAt(object, "status", "conditions").filter((one) => textAt(one, "status") === "True");
  if (conditions.length > 0)
    return conditions.map((one) => {
      const words = { part: textAt(one, "type"), summary: "reports", detail: textAt(one, "message") };
      return { ref, reason: "ConditionUnmet", severity: "intended", ...words };
    });
  const finalizers = stringsAt(object, "spec", "finalizers");
  if (finalizers.every((finalizer) => finalizer === "kubernetes")) return [];
  const field = { ref, path: "spec.finalizers", value: finalizers.join(", ") };
  return [{ ref, reason: "Finalizer", summary: `has the finalizer ${field.value} in its spec`, field }];
}

/** The first few objects of each resource that are left in a namespace. */
function contentsOf({ cluster }: Context, namespace: string): readonly Found[] {
  const resources = new Set(cluster.kinds.filter(({ namespaced }) => namespaced).map(resourceName));
  for (const routine of ["events", "events.events.k8s.io", "leases.coordination.k8s.io"]) resources.delete(routine);
  return [...resources].flatMap((resource) => cluster.list(resource, namespace).slice(0, causesMax));
}
