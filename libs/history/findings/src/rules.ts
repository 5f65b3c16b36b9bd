// The table of rules: which resource is examined by which rule, and for what.
import { isCustom, type ResourceRef, resourceName } from "./cluster/object-ref.ts";
import { gatewayGroup, routeResources } from "./cluster/routes.ts";
import { webhookResources } from "./cluster/webhooks.ts";
import { autoscalerProblems } from "./needs/autoscaler.ts";
import { conditionProblems } from "./needs/conditions.ts";
import { cronJobProblems } from "./needs/cron-job.ts";
import { disruptionBudgetProblems } from "./needs/disruption-budget.ts";
import { keyProblems } from "./needs/keys.ts";
import { nextPodProblems } from "./needs/next-pod.ts";
import { nodeProblems } from "./needs/node.ts";
import { operatorProblems } from "./needs/operator.ts";
import { podOwnProblems } from "./needs/pod.ts";
import { quotaProblems } from "./needs/quota.ts";
import { routeProblems, routeTrafficProblems } from "./needs/route.ts";
import { serviceProblems } from "./needs/service.ts";
import { claimProblems } from "./needs/storage.ts";
import { backendProblems, trafficProblems } from "./needs/traffic.ts";
import { apiServiceProblems, definitionProblems, webhookProblems } from "./needs/webhook.ts";
import { deploymentProblems, podOwnerProblems } from "./needs/workload.ts";
import type { Rule } from "./rule.ts";

/** How the objects of a resource are examined. */
export type Check = {
  /** Says whether the object itself works now. Other rules see these problems through `examine`. */
  readonly rule: Rule;
  /**
   * Rules that look ahead or behind an object that works: at its next pod, or at what it calls. They run only for the
   * objects of the scope. No rule builds on them, so a Service is not down because its pods could not be replaced.
   */
  readonly outlook?: readonly Rule[];
  /** What an object that passes was checked for. It follows the word "checked". */
  readonly what: string;
};

const outlook = [nextPodProblems, trafficProblems];
const ofPods = "restarts, what it calls, and what its next pod needs";
const podOwner: Check = { rule: podOwnerProblems, outlook, what: `replicas, ${ofPods}` };
const route: Check = { rule: routeProblems, outlook: [routeTrafficProblems], what: "backends, class and certificates" };
const webhooks: Check = { rule: webhookProblems, what: "the servers of the webhooks that fail closed" };

/** The checks by the name of their resource. */
export const checks: ReadonlyMap<string, Check> = new Map([
  ["pods", { rule: podOwnProblems, outlook, what: "readiness, restarts, and what it calls and mounts" }],
  ["replicationcontrollers", podOwner],
  ["deployments.apps", { rule: deploymentProblems, outlook, what: `the rollout, ${ofPods}` }],
  ["replicasets.apps", podOwner],
  ["statefulsets.apps", podOwner],
  ["daemonsets.apps", podOwner],
  ["jobs.batch", { rule: podOwnerProblems, outlook, what: "failures" }],
  [
    "cronjobs.batch",
    { rule: cronJobProblems, outlook, what: "the schedule, the latest Job, and what the next one needs" },
  ],
  [
    "horizontalpodautoscalers.autoscaling",
    { rule: autoscalerProblems, what: "the target, its requests and the metrics" },
  ],
  ["poddisruptionbudgets.policy", { rule: disruptionBudgetProblems, what: "whether it holds up a drain" }],
  ["services", { rule: serviceProblems, outlook: [backendProblems], what: "ready pods, ports and NetworkPolicies" }],
  ...routeResources.map((resource) => [resource, route] as const),
  [`gateways.${gatewayGroup}`, { rule: routeProblems, what: "conditions, class and certificates" }],
  ["persistentvolumeclaims", { rule: claimProblems, what: "binding" }],
  ["resourcequotas", { rule: quotaProblems, what: "usage" }],
  ["nodes", { rule: nodeProblems, what: "readiness and pressure" }],
  ["namespaces", { rule: () => [], what: "deletion" }],
  ...webhookResources.map((resource) => [resource, webhooks] as const),
  ["apiservices.apiregistration.k8s.io", { rule: apiServiceProblems, what: "availability" }],
  ["customresourcedefinitions.apiextensions.k8s.io", { rule: definitionProblems, what: "conditions and conversion" }],
]);

/** These checks only repeat what those of the workloads find, so they run only for a single object. */
const ofKeys: Check = { rule: () => [], outlook: [keyProblems], what: "that it has the keys which workloads use" };
const builtin: Check = { rule: conditionProblems, what: "conditions" };
const custom: Check = {
  rule: conditionProblems,
  outlook: [(context, { ref }) => operatorProblems(context, ref)],
  what: "its status, what it owns, and its operator",
};

/** Whether all that is checked of a resource's objects is what they report themselves. */
export function isJudgedByConditions(resource: ResourceRef): boolean {
  return checkOf(resource).rule === conditionProblems;
}

/** The check for a resource. One that has none of its own is judged by its conditions. */
export function checkOf(resource: ResourceRef): Check {
  const name = resourceName(resource);
  if (name === "secrets" || name === "configmaps") return ofKeys;
  return checks.get(name) ?? (isCustom(resource) ? custom : builtin);
}
