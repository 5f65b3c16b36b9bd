// Chooses the objects of a scope with which the rules begin. The rules reach the rest through owners and needs.
import { controllerReference, isTerminating, objectAt, textAt } from "@keelson/api";
import { hasWorkloadOwner } from "./cluster/cluster.ts";
import { builtinRef, displayName, type Found, isCustom, resourceName } from "./cluster/object-ref.ts";
import { isFinished } from "./cluster/pods.ts";
import { createdMs } from "./cluster/times.ts";
import { topWorkloadsIn, workloadResources } from "./cluster/workloads.ts";
import type { Scope } from "./input.ts";
import { podProblems } from "./needs/pods.ts";
import { nodeRestarts } from "./needs/shared-ends.ts";
import { doubtWarnings } from "./needs/warnings.ts";
import { type Context, ifMissing, isOver, type Problem, problemsAt, severityOf } from "./rule.ts";
import { checkOf, checks, isJudgedByConditions } from "./rules.ts";

/** The problems of the objects in a scope. An intended state, and why a run failed long ago, are told only of a single object. */
export function problemsIn(context: Context, scope: Scope): readonly Problem[] {
  const { cluster } = context;
  const examine = (found: Found): readonly Problem[] => {
    const own = [...context.examine(found), ...outlookOf(context, found)];
    // The rules of pods and nodes know which of their warnings matter.
    if (own.length === 0 && !/^(?:pods|nodes)$/.test(resourceName(found.ref))) doubtWarnings(context, found);
    return own;
  };
  if (scope.type === "object") {
    const found = cluster.get(scope.ref);
    if (found === undefined) return ifMissing(context, scope.ref);
    const problems = examine(found);
    const isMute = Object.keys(objectAt(found.object, "status")).length === 0;
    if (problems.length === 0 && isMute && isJudgedByConditions(found.ref))
      context.doubt(found.ref, `${displayName(found.ref)} reports no state, and what uses it was not checked`);
    return problems;
  }
  const namespace = scope.type === "namespace" ? scope.namespace : "";
  const own = builtinRef("namespaces", "", namespace);
  const tops = topWorkloadsIn(cluster, namespace);
  const problems = [
    ...ifMissing(context, own),
    ...problemsAt(context, own),
    ...tops.filter(({ ref }) => ref.resource !== "pods").flatMap(examine),
    ...ownerlessPodProblems(
      context,
      tops.filter(({ ref, object }) => ref.resource === "pods" && !(hasWorkloadOwner(object) && isFinished(object))),
    ),
    ...otherObjectsIn(context, namespace).flatMap(examine),
  ];
  const asOver = (problem: Problem): Problem => {
    const sinceMs = problem.sinceMs ?? createdMs(cluster.peek(problem.ref)?.object);
    return { ...problem, severity: "over", causes: [], sinceMs };
  };
  const unintended = problems.filter((problem) => severityOf(problem) !== "intended");
  const present = unintended.map((problem) => (isOver(context, problem) ? asOver(problem) : problem));
  return [...present, ...nodeRestarts(context, namespace)];
}

/** Pods that no built-in workload controls. Those of one controller are one group, except for a node's static pods. */
function ownerlessPodProblems(context: Context, pods: readonly Found[]): readonly Problem[] {
  const groups = Map.groupBy(pods, (pod) => {
    const owner = controllerReference(pod.object);
    return owner === undefined || textAt(owner, "kind") === "Node" ? pod : textAt(owner, "uid");
  });
  return [...groups.values()].flatMap((group) => [
    ...podProblems(context, group),
    ...group.slice(0, 1).flatMap((pod) => outlookOf(context, pod)),
  ]);
}

function outlookOf(context: Context, found: Found): readonly Problem[] {
  const { outlook = [] } = checkOf(found.ref);
  return isTerminating(found.object) ? [] : outlook.flatMap((rule) => rule(context, found));
}

/** The objects that have a rule and are no workloads, the custom ones, and any that is being deleted. */
function otherObjectsIn({ cluster }: Context, namespace: string): readonly Found[] {
  const definitions = cluster.list("customresourcedefinitions.apiextensions.k8s.io", "");
  const ruled = new Set([...checks.keys(), ...definitions.map(({ ref }) => ref.name)]);
  for (const resource of [...workloadResources, "pods"]) ruled.delete(resource);
  const served = cluster.kinds.filter((kind) => namespace === "" || kind.namespaced).map(resourceName);
  return [...new Set(served)].flatMap((resource) =>
    ruled.has(resource)
      ? cluster.list(resource, namespace)
      : cluster.atHand(resource, namespace).filter(({ ref, object }) => isCustom(ref) || isTerminating(object)),
  );
}
