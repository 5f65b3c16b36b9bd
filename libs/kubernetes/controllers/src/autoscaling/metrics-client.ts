// Clients of the resource, custom and external metrics APIs. Values are in milli-units. Error messages are those of
// upstream's metrics client.
import {
  formatSelector,
  parseDuration,
  parseTime,
  quantityMilliValue,
  quantityOf,
  resourceId,
  selectorOf,
  type LabelSelector,
} from "@keelson/api";
import { fieldsOf, listOf, pathOf, problem, textOf, type Fields, type LiveReads, type Reading } from "./live-reads.ts";
import { resourceOfKind, type ObjectReference } from "./target.ts";

/** One pod's metric value, with its timestamp and window. */
export type PodValue = { readonly milli: number; readonly atMs: number; readonly windowMs: number };
export type PodValues = ReadonlyMap<string, PodValue>;

/** Selects the pods of one scale target. */
export type PodQuery = { readonly namespace: string; readonly selector: string };
export type MetricName = { readonly name: string; readonly selector?: LabelSelector | undefined };

const customGroup = "custom.metrics.k8s.io";
const customVersions = ["v1beta2", "v1beta1"];
const windowDefaultMs = 60_000;

/** Resource usage of each pod, or of the named container in each pod. */
export function resourceValues(
  reads: LiveReads,
  { namespace, selector }: PodQuery,
  { resource, container }: { readonly resource: string; readonly container: string | undefined },
): Reading<PodValues> {
  const query = `labelSelector=${encodeURIComponent(selector)}`;
  const answer = reads.read(`/apis/metrics.k8s.io/v1beta1/namespaces/${namespace}/pods?${query}`);
  if (!answer.ok) return problem(`unable to fetch metrics from resource metrics API: ${answer.problem}`);
  const items = listOf(answer.value["items"]);
  if (items.length === 0) return problem("no metrics returned from resource metrics API");
  const values = new Map<string, PodValue>();
  for (const item of items) {
    const containers = listOf(item["containers"]).filter(({ name }) => container === undefined || name === container);
    const usages = containers.map(({ usage }) => fieldsOf(usage)[resource]);
    // Skip a pod with missing container metrics; its usage would be under-reported.
    if (usages.length === 0 || usages.includes(undefined)) continue;
    const milli = usages.reduce<number>((sum, usage) => sum + milliOf(usage), 0);
    const windowMs = parseDuration(textOf(item["window"])) ?? windowDefaultMs;
    values.set(nameOf(item["metadata"]), { milli, atMs: parseTime(textOf(item["timestamp"])) ?? 0, windowMs });
  }
  return { ok: true, value: values };
}

/** A custom metric of each pod. */
export function podValues(reads: LiveReads, { namespace, selector }: PodQuery, metric: MetricName): Reading<PodValues> {
  const query = [`labelSelector=${encodeURIComponent(selector)}`, ...metricQuery(metric, "metricLabelSelector")];
  const answer = readCustom(reads, `namespaces/${namespace}/pods/*/${pathOf(metric.name)}?${query.join("&")}`);
  if (!answer.ok) return answer;
  const items = listOf(answer.value["items"]);
  if (items.length === 0) return problem("no metrics returned from custom metrics API");
  const values = items.map((item): [string, PodValue] => {
    const windowSeconds = Number(item["windowSeconds"] ?? item["window"]);
    const windowMs = Number.isFinite(windowSeconds) ? windowSeconds * 1000 : windowDefaultMs;
    const atMs = parseTime(textOf(item["timestamp"])) ?? 0;
    return [nameOf(item["describedObject"]), { milli: milliOf(item["value"]), atMs, windowMs }];
  });
  return { ok: true, value: new Map(values) };
}

/** A custom metric of one object of the namespace, or of the namespace itself. */
export function objectValue(
  reads: LiveReads,
  namespace: string,
  { metric, object }: { readonly metric: MetricName; readonly object: ObjectReference },
): Reading<number> {
  const type = resourceOfKind(reads, object);
  if (!type.ok) return problem(`unable to fetch metrics from custom metrics API: ${type.problem}`);
  const place = type.value.kind === "Namespace" ? ["metrics"] : [resourceId(type.value), object.name];
  const query = metricQuery(metric, "metricLabelSelector");
  const path = pathOf("namespaces", namespace, ...place, metric.name);
  const answer = readCustom(reads, query.length === 0 ? path : `${path}?${query.join("&")}`);
  if (!answer.ok) return answer;
  const [item] = listOf(answer.value["items"]);
  if (item === undefined)
    return problem(
      "unable to fetch metrics from custom metrics API: the custom metrics API server returned no results",
    );
  return { ok: true, value: milliOf(item["value"]) };
}

/** The sum of an external metric's series. */
export function externalValue(reads: LiveReads, namespace: string, metric: MetricName): Reading<number> {
  const query = metricQuery(metric, "labelSelector");
  const path = `/apis/external.metrics.k8s.io/v1beta1/${pathOf("namespaces", namespace, metric.name)}`;
  const answer = reads.read(query.length === 0 ? path : `${path}?${query.join("&")}`);
  if (!answer.ok) return problem(`unable to fetch metrics from external metrics API: ${answer.problem}`);
  const items = listOf(answer.value["items"]);
  if (items.length === 0) return problem("no metrics returned from external metrics API");
  return { ok: true, value: items.reduce((sum, { value }) => sum + milliOf(value), 0) };
}

/** Reads a custom metric, after discovering which API version the adapter serves. */
function readCustom(reads: LiveReads, path: string): Reading<Fields> {
  const failed = (text: string): Reading<Fields> => problem(`unable to fetch metrics from custom metrics API: ${text}`);
  const group = reads.read(`/apis/${customGroup}`);
  if (!group.ok) {
    return failed(group.code === 404 ? `no custom metrics API (${customGroup}) registered` : group.problem);
  }
  const served = listOf(group.value["versions"]).map(({ version }) => version);
  const version = customVersions.find((known) => served.includes(known));
  if (version === undefined) return failed("no known available metric versions found");
  const answer = reads.read(`/apis/${customGroup}/${version}/${path}`);
  return answer.ok ? answer : failed(answer.problem);
}

function metricQuery({ selector }: MetricName, parameter: string): readonly string[] {
  return selector === undefined ? [] : [`${parameter}=${encodeURIComponent(formatSelector(selectorOf(selector)))}`];
}

function milliOf(value: unknown): number {
  return quantityMilliValue(quantityOf(typeof value === "number" ? value : textOf(value)));
}

function nameOf(reference: unknown): string {
  return textOf(fieldsOf(reference)["name"]);
}
