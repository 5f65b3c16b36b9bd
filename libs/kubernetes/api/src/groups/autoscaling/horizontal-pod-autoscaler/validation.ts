// Validation of HorizontalPodAutoscalers. One of autoscaling/v1 is validated in its v2 form.
import type {
  CrossVersionObjectReference,
  HorizontalPodAutoscaler,
  HPAScalingRules,
  MetricIdentifier,
  MetricSpec,
  MetricTarget,
} from "../../../gen/autoscaling-v2.ts";
import { dnsLabelProblems, pathSegmentProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import { containerResourceNameProblems, validateNonNegativeQuantity } from "../../../validation/resources.ts";
import { quantityOf } from "../../../values/quantity.ts";

const stabilizationSecondsMax = 3600;
const periodSecondsMax = 1800;

/** The field of each type of metric. Of several in one metric, upstream validates the first in this order. */
const sourceFields = new Map([
  ["Object", "object"],
  ["External", "external"],
  ["Pods", "pods"],
  ["Resource", "resource"],
  ["ContainerResource", "containerResource"],
] as const);

export function validateHpa({ spec }: HorizontalPodAutoscaler, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) return at.required();
  const { behavior = {}, maxReplicas, metrics = [], minReplicas = 1, scaleTargetRef } = spec;
  at.at("minReplicas").nonNegative(minReplicas);
  if (maxReplicas === 0) at.at("maxReplicas").required("must be set and greater than 0");
  if (maxReplicas < 0) at.at("maxReplicas").invalid(maxReplicas, "must be greater than or equal to 1");
  if (maxReplicas < minReplicas)
    at.at("maxReplicas").invalid(maxReplicas, "must be greater than or equal to `minReplicas`");
  validateReference(scaleTargetRef, at.at("scaleTargetRef"));
  const { apiVersion = "", kind } = scaleTargetRef;
  if (kind !== "ReplicationController" && /^(\/?[^/]*)$/.test(apiVersion))
    at.at("scaleTargetRef.apiVersion").invalid(apiVersion, "apiVersion must specify API group");
  at.at("metrics").each(metrics, validateMetric);
  // Without pods, no other type of metric can trigger a scale-up.
  if (minReplicas === 0 && !metrics.some(({ type }) => type === "Object" || type === "External"))
    at.at("metrics").forbidden(
      "must specify at least one Object or External metric to support scaling to zero replicas",
    );
  for (const direction of ["scaleUp", "scaleDown"] as const)
    if (behavior[direction] !== undefined) validateScalingRules(behavior[direction], at.at("behavior").at(direction));
}

export function validateHpaStatus({ status }: Pick<HorizontalPodAutoscaler, "status">, problems: Problems): void {
  for (const field of ["currentReplicas", "desiredReplicas"] as const)
    problems.at("status").at(field).nonNegative(status?.[field]);
}

function validateReference({ apiVersion = "", kind, name }: CrossVersionObjectReference, at: Problems): void {
  at.at("kind").requiredText(kind, pathSegmentProblems);
  at.at("name").requiredText(name, pathSegmentProblems);
  if (apiVersion.split("/").length > 2)
    at.at("apiVersion").invalid(apiVersion, `unexpected GroupVersion string: ${apiVersion}`);
}

function validateMetric(metric: MetricSpec, at: Problems): void {
  const expected = [...sourceFields].find(([type]) => type === metric.type)?.[1];
  const present = [...sourceFields.values()].filter((field) => metric[field] !== undefined);
  if (metric.type === "") at.at("type").required("must specify a metric source type");
  if (expected === undefined) at.at("type").notSupported(metric.type, [...sourceFields.keys()]);
  if (present[0] !== undefined) validateSource(metric, at.at(present[0]));
  if (expected !== undefined && metric[expected] === undefined)
    at.at(expected).required("must populate information for the given metric source");
  if (present.length > 1)
    for (const field of present)
      if (field !== expected) at.at(field).forbidden("must populate the given metric source only");
}

/** Validates the first of the metric's sources. */
function validateSource({ containerResource, external, object, pods, resource }: MetricSpec, at: Problems): void {
  const source = object ?? external ?? pods ?? resource ?? containerResource;
  if (source === undefined) return;
  if (source === object) validateReference(object.describedObject, at.at("describedObject"));
  if ("metric" in source) validateMetricName(source.metric, at.at("metric.name"));
  else if (source.name === "") at.at("name").required("must specify a resource name");
  if (source === containerResource) {
    const { container, name } = containerResource;
    if (name !== "") at.at("name").optionalText(name, containerResourceNameProblems);
    if (container === "") at.at("container").required("must specify a container");
    else at.at("container").optionalText(container, dnsLabelProblems);
  }
  const targetAt = at.at("target");
  validateTarget(source.target, targetAt);
  const { averageUtilization, averageValue, value } = source.target;
  const averageAt = targetAt.at("averageValue");
  if (source === object || source === external) {
    const wanted =
      source === object ? "a target value or averageValue" : "a target value for metric or a per-pod target";
    if (value === undefined && averageValue === undefined) averageAt.required(`must set either ${wanted}`);
    if (value !== undefined && averageValue !== undefined && source === external)
      targetAt.at("value").forbidden("may not set both a target value for metric and a per-pod target");
  } else if (source === pods) {
    if (averageValue === undefined) averageAt.required("must specify a positive target averageValue");
  } else if (averageUtilization === undefined && averageValue === undefined)
    targetAt.at("averageUtilization").required("must set either a target raw value or a target utilization");
  else if (averageUtilization !== undefined && averageValue !== undefined)
    averageAt.forbidden("may not set both a target raw value and a target utilization");
}

function validateMetricName({ name }: MetricIdentifier, at: Problems): void {
  if (name === "") at.required("must specify a metric name");
  else at.optionalText(name, pathSegmentProblems);
}

function validateTarget(target: MetricTarget, at: Problems): void {
  const { averageUtilization, type } = target;
  if (type === "") at.at("type").required("must specify a metric target type");
  if (!["Utilization", "Value", "AverageValue"].includes(type))
    at.at("type").invalid(type, "must be either Utilization, Value, or AverageValue");
  for (const field of ["value", "averageValue"] as const)
    if (target[field] !== undefined && quantityOf(target[field]).nanos <= 0n)
      at.at(field).invalid(target[field], "must be positive");
  if (averageUtilization !== undefined && averageUtilization < 1)
    at.at("averageUtilization").invalid(averageUtilization, "must be greater than 0");
}

function validateScalingRules(rules: HPAScalingRules, at: Problems): void {
  const { policies, selectPolicy, stabilizationWindowSeconds: seconds = 0, tolerance } = rules;
  if (seconds < 0) at.at("stabilizationWindowSeconds").invalid(seconds, "must be greater than or equal to zero");
  if (seconds > stabilizationSecondsMax)
    at.at("stabilizationWindowSeconds").invalid(seconds, `must be less than or equal to ${stabilizationSecondsMax}`);
  at.at("selectPolicy").optionalOneOf(selectPolicy, ["Disabled", "Max", "Min"]);
  if (policies?.length === 0) at.at("policies").required("must specify at least one Policy");
  at.at("policies").each(policies, (policy, policyAt) => {
    policyAt.at("type").optionalOneOf(policy.type, ["Percent", "Pods"]);
    for (const field of ["value", "periodSeconds"] as const)
      if (policy[field] <= 0) policyAt.at(field).invalid(policy[field], "must be greater than zero");
    if (policy.periodSeconds > periodSecondsMax)
      policyAt.at("periodSeconds").invalid(policy.periodSeconds, `must be less than or equal to ${periodSecondsMax}`);
  });
  validateNonNegativeQuantity(tolerance, at.at("tolerance"));
}
