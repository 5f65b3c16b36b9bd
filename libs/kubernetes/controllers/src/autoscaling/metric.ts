// Evaluates one metric of an autoscaler: the proposed replica count and the metric's status. Names, reasons and error
// messages are upstream's.
import {
  formatQuantity,
  quantityFromMilli,
  quantityMilliValue,
  quantityOf,
  type LabelSelector,
  type MetricSpec,
  type MetricStatus,
  type MetricTarget,
} from "@keelson/api";
import {
  externalValue,
  objectValue,
  podValues,
  resourceValues,
  type MetricName,
  type PodQuery,
} from "./metrics-client.ts";
import { problem, type LiveReads, type Reading } from "./live-reads.ts";
import {
  replicasForPods,
  replicasForAverageValue,
  replicasForValue,
  type PodSituation,
  type Wanted,
} from "./replicas.ts";

export type Proposal = {
  readonly replicas: number;
  /** The metric's name in conditions and rescale reasons. */
  readonly name: string;
  readonly status: MetricStatus;
};

export type MetricOutcome =
  | { readonly ok: true; readonly value: Proposal }
  | {
      readonly ok: false;
      /** Reason of the condition and of the Event. */
      readonly reason: string;
      readonly problem: string;
      /** The error as it appears in the summary of all metrics. */
      readonly summary: string;
    };

export type MetricQuery = PodQuery & {
  readonly reads: LiveReads;
  readonly situation: PodSituation;
  /** Pods that the target runs now. */
  readonly running: number;
};

export function evaluateMetric(question: MetricQuery, spec: MetricSpec): MetricOutcome {
  const { resource, containerResource, pods, object, external } = spec;
  if (spec.type === "Resource" && resource !== undefined)
    return outcomeOf("Resource", `${resource.name} resource`, resourceMetric(question, resource));
  if (spec.type === "ContainerResource" && containerResource !== undefined)
    return outcomeOf(
      "ContainerResource",
      `${containerResource.container} container`,
      resourceMetric(question, containerResource),
    );
  if (spec.type === "Pods" && pods !== undefined) return outcomeOf("Pods", "pods", podsMetric(question, pods));
  if (spec.type === "Object" && object !== undefined)
    return outcomeOf("Object", "object", objectMetric(question, object));
  if (spec.type === "External" && external !== undefined)
    return outcomeOf("External", `${external.metric.name} external`, externalMetric(question, external));
  const text = `unknown metric source type ${JSON.stringify(spec.type)}`;
  return { ok: false, reason: "InvalidMetricSourceType", problem: text, summary: text };
}

function outcomeOf(type: string, what: string, reading: Reading<Proposal>): MetricOutcome {
  if (reading.ok) return reading;
  const summary = `failed to get ${what} metric value: ${reading.problem}`;
  return { ok: false, reason: `FailedGet${type}Metric`, problem: reading.problem, summary };
}

type ResourceSource = {
  readonly name: string;
  readonly container?: string;
  readonly target: MetricTarget;
};

function resourceMetric(question: MetricQuery, { name, container, target }: ResourceSource): Reading<Proposal> {
  const { averageValue, averageUtilization } = target;
  const byValue = averageValue !== undefined;
  if (!byValue && averageUtilization === undefined)
    return problem(
      "invalid resource metric source: neither an average utilization target nor an average value (usage) target was set",
    );
  const wanted: Wanted = byValue
    ? { resource: name, averageMilli: milliOf(averageValue) }
    : { resource: name, container, utilization: averageUtilization ?? 0 };
  const failed = `failed to get ${name} ${byValue ? "usage" : "utilization"}`;
  const values = resourceValues(question.reads, question, { resource: name, container });
  if (!values.ok) return problem(`${failed}: unable to get metrics for resource ${name}: ${values.problem}`);
  const count = replicasForPods(question.situation, values.value, wanted);
  if (!count.ok) return problem(`${failed}: ${count.problem}`);
  const { replicas, averageMilli, utilization } = count.value;
  const current = {
    averageValue: textOfMilli(averageMilli),
    ...(utilization === undefined ? {} : { averageUtilization: utilization }),
  };
  const called = `${name} ${container === undefined || byValue ? "" : "container "}resource`;
  return {
    ok: true,
    value: {
      replicas,
      name: byValue ? called : `${called} utilization (percentage of request)`,
      status:
        container === undefined
          ? { type: "Resource", resource: { name, current } }
          : { type: "ContainerResource", containerResource: { name, container, current } },
    },
  };
}

function podsMetric(question: MetricQuery, { metric, target }: NonNullable<MetricSpec["pods"]>): Reading<Proposal> {
  const values = podValues(question.reads, question, metric);
  if (!values.ok) return problem(`unable to get metric ${metric.name}: ${values.problem}`);
  const wanted = { resource: "", averageMilli: milliOf(target.averageValue) };
  const count = replicasForPods(question.situation, values.value, wanted);
  if (!count.ok) return count;
  const current = { averageValue: textOfMilli(count.value.averageMilli) };
  const status = { type: "Pods", pods: { metric, current } };
  return { ok: true, value: { replicas: count.value.replicas, name: `pods metric ${metric.name}`, status } };
}

function objectMetric(
  question: MetricQuery,
  { metric, target, describedObject }: NonNullable<MetricSpec["object"]>,
): Reading<Proposal> {
  const { namespace, reads } = question;
  const read = objectValue(reads, namespace, { metric, object: describedObject });
  const place = `${describedObject.kind} on ${namespace} ${describedObject.name}`;
  const value = read.ok ? read : problem<number>(`unable to get metric ${metric.name}: ${place}/${read.problem}`);
  const source = { target, called: `${describedObject.kind} metric ${metric.name}`, metric, kind: "object" };
  return totalMetric(question, value, {
    ...source,
    status: (current) => ({ type: "Object", object: { describedObject, metric, current } }),
  });
}

function externalMetric(
  question: MetricQuery,
  { metric, target }: NonNullable<MetricSpec["external"]>,
): Reading<Proposal> {
  const { namespace, reads } = question;
  const read = externalValue(reads, namespace, metric);
  const place = `${namespace}/${metric.name}/${selectorText(metric.selector)}`;
  const value = read.ok ? read : problem<number>(`unable to get external metric ${place}: ${read.problem}`);
  return totalMetric(question, value, {
    target,
    called: externalName(metric),
    metric,
    kind: "external",
    status: (current) => ({ type: "External", external: { metric, current } }),
  });
}

type TotalSource = {
  readonly target: MetricTarget;
  readonly called: string;
  readonly metric: MetricName;
  readonly kind: string;
  readonly status: (current: { readonly value?: string; readonly averageValue?: string }) => MetricStatus;
};

/** Evaluates an object or external metric against a Value or AverageValue target. */
function totalMetric(
  { situation, running }: MetricQuery,
  read: Reading<number>,
  { target, called, metric, kind, status }: TotalSource,
): Reading<Proposal> {
  if (target.averageValue !== undefined) {
    if (!read.ok) return problem(`failed to get ${metric.name} ${kind} metric: ${read.problem}`);
    const shares = { milli: read.value, targetMilli: milliOf(target.averageValue), running };
    const { replicas, averageMilli } = replicasForAverageValue(situation.tolerance, shares);
    const shown = status({ averageValue: textOfMilli(averageMilli) });
    return { ok: true, value: { replicas, name: externalName(metric), status: shown } };
  }
  if (target.value === undefined)
    return problem(`invalid ${kind} metric source: neither a value target nor an average value target was set`);
  const replicas = read.ok ? replicasForValue(situation, read.value, milliOf(target.value)) : read;
  if (!replicas.ok)
    return kind === "object" ? replicas : problem(`failed to get external metric ${metric.name}: ${replicas.problem}`);
  const shown = status({ value: textOfMilli(read.ok ? read.value : 0) });
  return { ok: true, value: { replicas: replicas.value, name: called, status: shown } };
}

function externalName({ name, selector }: MetricName): string {
  return `external metric ${name}(${selectorText(selector)})`;
}

/** Formats a selector as Go does, to match upstream's messages. */
function selectorText(selector: LabelSelector | undefined): string {
  if (selector === undefined) return "nil";
  const labels = Object.entries(selector.matchLabels ?? {})
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${key}: ${value},`);
  const expressions = (selector.matchExpressions ?? []).map(
    ({ key, operator, values = [] }) =>
      `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(" ")}],},`,
  );
  return `&LabelSelector{MatchLabels:map[string]string{${labels.join("")}},MatchExpressions:[]LabelSelectorRequirement{${expressions.join("")}},}`;
}

function milliOf(quantity: string | undefined): number {
  return quantityMilliValue(quantityOf(quantity));
}

function textOfMilli(milli: number): string {
  return formatQuantity(quantityFromMilli(milli));
}
