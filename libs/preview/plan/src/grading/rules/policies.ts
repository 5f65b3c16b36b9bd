// Grades the objects that restrict or protect pods: NetworkPolicies, disruption budgets, autoscalers, quotas and limit ranges.
import {
  childAt,
  compareQuantity,
  type KubeObject,
  type LabelSelector,
  labelsMatch,
  numberAt,
  objectsAt,
  type Pod,
  quantityOf,
  resourceId,
  stringAt,
  stringsAt,
  textAt,
} from "@keelson/api";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";

const policies = "networkpolicies.networking.k8s.io";
const budgets = "poddisruptionbudgets.policy";

function selects(object: KubeObject, pod: Pod): boolean {
  const selector = childAt(object, "spec", "podSelector") ?? childAt(object, "spec", "selector");
  return labelsMatch(selector as LabelSelector | undefined, pod.metadata.labels ?? {});
}

/** Returns the pods and templates that a NetworkPolicy or a budget selects. */
export function selectedPods(moment: Moment, object: KubeObject): readonly Pod[] {
  return moment.podsAndTemplates(object.metadata.namespace).filter((pod) => selects(object, pod));
}

/** Returns the pods that this policy isolates in some direction, and that no policy of `others` isolates in it. */
function isolatedOnlyBy(policy: KubeObject, pods: readonly Pod[], others: Moment): readonly Pod[] {
  const all = others.list(policies, policy.metadata.namespace);
  const isIsolated = (pod: Pod, direction: string): boolean =>
    all.some((one) => selects(one, pod) && stringsAt(one, "spec", "policyTypes").includes(direction));
  return pods.filter((pod) =>
    stringsAt(policy, "spec", "policyTypes").some((direction) => !isIsolated(pod, direction)),
  );
}

function budgetStatus(moment: Moment, { ref }: Difference, field: string): number {
  return numberAt(moment.get(budgets, ref.namespace, ref.name), "status", field) ?? 0;
}

/** The eviction API rejects every eviction of a pod that two budgets select. */
function allowsDrain(difference: Difference, budget: KubeObject, { after }: Context): boolean {
  const pods = selectedPods(after, budget);
  const isShared = pods.some(
    (pod) => after.list(budgets, difference.ref.namespace).filter((one) => selects(one, pod)).length > 1,
  );
  return pods.length === 0 || (!isShared && budgetStatus(after, difference, "disruptionsAllowed") > 0);
}

function protectsLess(difference: Difference<"field">, { before, after }: Context): boolean {
  const [earlier = 0, later = 0] = [before, after].map((moment) => budgetStatus(moment, difference, "desiredHealthy"));
  return earlier > 0 && later === 0;
}

function scaleTargetOf(moment: Moment, autoscaler: KubeObject): KubeObject | undefined {
  const target = childAt(autoscaler, "spec", "scaleTargetRef");
  const type = moment.types().find(({ kind }) => kind === stringAt(target, "kind"));
  const resource = type && resourceId(type);
  return resource ? moment.get(resource, autoscaler.metadata.namespace ?? "", stringAt(target, "name")) : undefined;
}

/** The resource metrics API has the usage of every pod. Whether an adapter has a certain metric, only a query shows. */
function hasMetrics(autoscaler: KubeObject, { after, simulation }: Context): boolean {
  const isServed =
    simulation.scenario.snapshot.discovery.resources.some(({ group }) => group === "metrics.k8s.io") ||
    after.get("apiservices.apiregistration.k8s.io", "", "v1beta1.metrics.k8s.io") !== undefined;
  return (
    isServed &&
    objectsAt(autoscaler, "spec", "metrics").every((metric) => stringAt(metric, "type").endsWith("Resource"))
  );
}

function isNamespaceNew({ ref }: Difference, { before }: Context): boolean {
  return before.get("namespaces", "", ref.namespace) === undefined;
}

/** The rules about policies. */
export const policyRules: readonly Rule[] = [
  {
    name: "network-policy-created",
    grade: "harmless",
    assumption: assumptions.fittingPolicy,
    type: "created",
    kinds: ["NetworkPolicy"],
    claim: ({ object }, { before }) =>
      isolatedOnlyBy(object, selectedPods(before, object), before).length === 0 &&
      "is created, and takes no connection from a pod that was there",
  },
  {
    name: "network-policy-may-deny",
    grade: "unknown",
    type: "created",
    kinds: ["NetworkPolicy"],
    claim: () => "isolates running pods, whose connections are not all known",
  },
  {
    name: "isolation-removed",
    grade: "degraded",
    type: "deleted",
    kinds: ["NetworkPolicy"],
    claim: ({ object }, { after }) =>
      isolatedOnlyBy(object, selectedPods(after, object), after).length > 0 &&
      "is deleted, and its pods are no longer isolated",
  },
  {
    name: "idle-policy-deleted",
    grade: "harmless",
    isProof: true,
    type: "deleted",
    kinds: ["NetworkPolicy", "PodDisruptionBudget"],
    claim: ({ object }, { after }) =>
      selectedPods(after, object).length === 0 && "is deleted, and selects no pod that remains",
  },
  {
    name: "budget-created",
    grade: "harmless",
    isProof: true,
    type: "created",
    kinds: ["PodDisruptionBudget"],
    claim: (one, context) => allowsDrain(one, one.object, context) && "is created, and lets a drain go on",
  },
  {
    name: "budget-deleted",
    grade: "degraded",
    type: "deleted",
    kinds: ["PodDisruptionBudget"],
    claim: ({ ref, object }, { after }) =>
      selectedPods(after, object).some((pod) => !after.list(budgets, ref.namespace).some((one) => selects(one, pod))) &&
      "is deleted, and a drain may evict all of its pods at once",
  },
  {
    name: "budget-emptied",
    grade: "degraded",
    type: "field",
    kinds: ["PodDisruptionBudget"],
    pattern: /^spec\./,
    claim: (one, context) => protectsLess(one, context) && "no longer keeps any pod from being evicted",
  },
  {
    name: "budget-changed",
    grade: "harmless",
    isProof: true,
    type: "field",
    kinds: ["PodDisruptionBudget"],
    pattern: /^spec\.(?:minAvailable|maxUnavailable|unhealthyPodEvictionPolicy)$/,
    claim: (one, context) =>
      !protectsLess(one, context) &&
      allowsDrain(one, one.after, context) &&
      "still protects its pods, and lets a drain go on",
  },
  {
    name: "autoscaler-created",
    grade: "harmless",
    assumption: assumptions.moreReplicas,
    type: "created",
    kinds: ["HorizontalPodAutoscaler"],
    claim: ({ object }, context) => {
      const running = numberAt(scaleTargetOf(context.before, object), "spec", "replicas") ?? 0;
      const keepsPods = (numberAt(object, "spec", "minReplicas") ?? 1) >= running;
      const canScale = scaleTargetOf(context.after, object) !== undefined && hasMetrics(object, context);
      return canScale && keepsPods && "is created, and takes away no pod";
    },
  },
  {
    name: "autoscaler-may-lack-metrics",
    grade: "unknown",
    type: "created",
    kinds: ["HorizontalPodAutoscaler"],
    claim: ({ object }, context) =>
      !hasMetrics(object, context) && "is created, and no API is known to have its metrics",
  },
  {
    name: "autoscaler-deleted",
    grade: "degraded",
    type: "deleted",
    kinds: ["HorizontalPodAutoscaler"],
    claim: ({ object }, { after }) =>
      scaleTargetOf(after, object) !== undefined && "is deleted, and its workload no longer grows with the load",
  },
  {
    name: "idle-autoscaler-deleted",
    grade: "harmless",
    isProof: true,
    type: "deleted",
    kinds: ["HorizontalPodAutoscaler"],
    claim: ({ object }, { after }) => scaleTargetOf(after, object) === undefined && "is deleted, and has no workload",
  },
  {
    name: "autoscaler-capped",
    grade: "degraded",
    type: "field",
    kinds: ["HorizontalPodAutoscaler"],
    pattern: /^spec\.maxReplicas$/,
    claim: ({ from, to }) =>
      Number(to) < Number(from) && `allows at most ${Number(to)} pods instead of ${Number(from)}`,
  },
  {
    name: "autoscaler-raised",
    grade: "harmless",
    assumption: assumptions.moreReplicas,
    type: "field",
    kinds: ["HorizontalPodAutoscaler"],
    pattern: /^spec\.m(?:in|ax)Replicas$/,
    claim: ({ from, to }) => Number(to) > Number(from) && "allows more pods",
  },
  {
    name: "namespace-limited",
    grade: "harmless",
    assumption: assumptions.fittingPolicy,
    type: "created",
    kinds: ["ResourceQuota", "LimitRange"],
    claim: (one, context) => isNamespaceNew(one, context) && "is created with its namespace",
  },
  {
    name: "limit-may-reject",
    grade: "unknown",
    type: "created",
    kinds: ["ResourceQuota", "LimitRange"],
    claim: () => "is created, and may reject or limit the pods of later rollouts",
  },
  {
    name: "limit-deleted-with-namespace",
    grade: "harmless",
    isProof: true,
    type: "deleted",
    kinds: ["ResourceQuota", "LimitRange"],
    claim: ({ ref }, { after }) =>
      after.podsAndTemplates(ref.namespace).length === 0 && "is deleted, and no pod remains",
  },
  {
    name: "quota-raised",
    grade: "harmless",
    isProof: true,
    type: "field",
    kinds: ["ResourceQuota"],
    pattern: /^spec\.hard\./,
    claim: ({ from, to }) =>
      from !== undefined &&
      to !== undefined &&
      compareQuantity(quantityOf(textAt(to)), quantityOf(textAt(from))) >= 0 &&
      "allows more",
  },
];
