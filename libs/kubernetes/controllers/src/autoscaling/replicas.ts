// Computes the replica count from metric values. Unready pods and pods without metrics can only dampen a change.
// Follows upstream's replica calculator.
import { isTerminating, parseTime, type Pod, quantityMilliValue, quantityOf } from "@keelson/api";
import { podCondition } from "../shared/pods.ts";
import type { PodValue, PodValues } from "./metrics-client.ts";
import { problem, type Reading } from "./live-reads.ts";

/** How far the usage ratio may deviate from 1 before scaling. */
export type Tolerance = { readonly up: number; readonly down: number };

export type PodSituation = {
  readonly pods: readonly Pod[];
  /** The target's spec.replicas. */
  readonly replicas: number;
  readonly tolerance: Tolerance;
  readonly nowMs: number;
  /** A pod younger than this contributes CPU samples only if they were taken after it became ready. */
  readonly cpuInitializationMs: number;
  /** A pod that has been unready since within this time of its start is treated as never ready. */
  readonly initialReadinessMs: number;
};

export type Count = {
  readonly replicas: number;
  /** Average over the pods that have metrics, in milli-units. */
  readonly averageMilli: number;
  /** Percentage of the pods' requests, for Utilization targets. */
  readonly utilization?: number;
};

export type Wanted =
  /** Percent of the requests. */
  | { readonly resource: string; readonly container: string | undefined; readonly utilization: number }
  /** Milli-units per pod; `resource` is empty for non-resource metrics. */
  | { readonly resource: string; readonly averageMilli: number };

const noPodsMessage = "no pods returned by selector while calculating replica count";

/** The replica count that brings the per-pod average to the target. */
export function replicasForPods(situation: PodSituation, values: PodValues, wanted: Wanted): Reading<Count> {
  const { pods, replicas, tolerance } = situation;
  if (pods.length === 0) return problem(noPodsMessage);
  const groups = groupPods(situation, values, wanted.resource);
  const counted = new Map([...values].filter(([name]) => !groups.left.has(name)));
  const measure = measureOf(pods, wanted);
  if (!measure.ok) return measure;
  if (counted.size === 0) return problem("did not receive metrics for targeted pods (pods might be unready)");
  const first = measure.value.ratio(counted);
  if (!first.ok) return first;
  const { ratio, ...shown } = first.value;
  const stay: Reading<Count> = { ok: true, value: { replicas, ...shown } };
  const fillUnready = groups.unready.size > 0 && ratio > 1;
  if (!fillUnready && groups.missing.size === 0) {
    if (isWithin(tolerance, ratio)) return stay;
    return { ok: true, value: { replicas: Math.ceil(ratio * groups.ready), ...shown } };
  }
  // Be conservative about missing metrics: assume no usage when scaling up, and full usage when scaling down.
  const filled = new Map<string, Pick<PodValue, "milli">>(counted);
  if (ratio !== 1)
    for (const name of groups.missing) filled.set(name, { milli: ratio < 1 ? measure.value.full(name) : 0 });
  if (fillUnready) for (const name of groups.unready) filled.set(name, { milli: 0 });
  const second = measure.value.ratio(filled);
  if (!second.ok) return second;
  const refined = second.value.ratio;
  const turned = (ratio < 1 && refined > 1) || (ratio > 1 && refined < 1);
  if (turned || isWithin(tolerance, refined)) return stay;
  const next = Math.ceil(refined * filled.size);
  if ((refined < 1 && next > replicas) || (refined > 1 && next < replicas)) return stay;
  return { ok: true, value: { replicas: next, ...shown } };
}

/** Replica count for a Value target: scales the ready pods by the ratio of value to target. */
export function replicasForValue(situation: PodSituation, milli: number, targetMilli: number): Reading<number> {
  const { pods, replicas, tolerance } = situation;
  const ratio = milli / targetMilli;
  if (replicas === 0) return { ok: true, value: Math.ceil(ratio) };
  if (isWithin(tolerance, ratio)) return { ok: true, value: replicas };
  if (pods.length === 0) return problem(`unable to calculate ready pods: ${noPodsMessage}`);
  const ready = pods.filter((pod) => pod.status?.phase === "Running" && podCondition(pod, "Ready")?.status === "True");
  return { ok: true, value: Math.ceil(ratio * ready.length) };
}

/** Replica count for an AverageValue target, where `running` pods currently share the value. */
export function replicasForAverageValue(
  tolerance: Tolerance,
  { milli, targetMilli, running }: { readonly milli: number; readonly targetMilli: number; readonly running: number },
): Count {
  const within = running > 0 && isWithin(tolerance, milli / (targetMilli * running));
  return {
    replicas: within ? running : Math.ceil(milli / targetMilli),
    averageMilli: running === 0 ? milli : Math.ceil(milli / running),
  };
}

function isWithin({ up, down }: Tolerance, ratio: number): boolean {
  return ratio >= 1 - down && ratio <= 1 + up;
}

type Groups = {
  readonly ready: number;
  readonly unready: ReadonlySet<string>;
  readonly missing: ReadonlySet<string>;
  /** Pods whose values are ignored because they are unready or terminating. */
  readonly left: ReadonlySet<string>;
};

function groupPods(situation: PodSituation, values: PodValues, resource: string): Groups {
  const unready = new Set<string>();
  const missing = new Set<string>();
  const gone: string[] = [];
  let ready = 0;
  for (const pod of situation.pods) {
    const { name = "" } = pod.metadata;
    const value = values.get(name);
    if (isTerminating(pod) || pod.status?.phase === "Failed") gone.push(name);
    else if (pod.status?.phase === "Pending") unready.add(name);
    else if (value === undefined) missing.add(name);
    else if (resource === "cpu" && isStarting(situation, pod, value)) unready.add(name);
    else ready++;
  }
  return { ready, unready, missing, left: new Set([...gone, ...unready]) };
}

/** CPU usage during startup does not reflect a pod's load. */
function isStarting(
  { nowMs, cpuInitializationMs, initialReadinessMs }: PodSituation,
  pod: Pod,
  { atMs, windowMs }: PodValue,
): boolean {
  const condition = podCondition(pod, "Ready");
  const startedMs = parseTime(pod.status?.startTime);
  if (condition === undefined || startedMs === undefined) return true;
  const unready = condition.status === "False";
  const sinceMs = parseTime(condition.lastTransitionTime) ?? 0;
  if (startedMs + cpuInitializationMs > nowMs) return unready || atMs < sinceMs + windowMs;
  return unready && startedMs + initialReadinessMs > sinceMs;
}

type Ratio = { readonly ratio: number; readonly averageMilli: number; readonly utilization?: number };
type Measure = {
  /** The ratio of usage to target. */
  readonly ratio: (values: ReadonlyMap<string, Pick<PodValue, "milli">>) => Reading<Ratio>;
  /** The value assumed for a pod without metrics when scaling down. */
  readonly full: (pod: string) => number;
};

function measureOf(pods: readonly Pod[], wanted: Wanted): Reading<Measure> {
  if ("averageMilli" in wanted) {
    const ratio: Measure["ratio"] = (values) => {
      const averageMilli = Math.trunc(sumOf(values.values()) / values.size);
      return { ok: true, value: { ratio: averageMilli / wanted.averageMilli, averageMilli } };
    };
    return { ok: true, value: { ratio, full: () => wanted.averageMilli } };
  }
  const requests = new Map<string, number>();
  for (const pod of pods) {
    const request = requestOf(pod, wanted);
    if (!request.ok) return request;
    requests.set(pod.metadata.name ?? "", request.value);
  }
  const ratio: Measure["ratio"] = (values) => {
    const known = [...values].filter(([name]) => requests.has(name));
    const requested = known.reduce((sum, [name]) => sum + (requests.get(name) ?? 0), 0);
    if (requested === 0) return problem("no metrics returned matched known pods");
    const used = sumOf(known.map(([, value]) => value));
    const utilization = Math.trunc((used * 100) / requested);
    const averageMilli = Math.trunc(used / known.length);
    return { ok: true, value: { ratio: utilization / wanted.utilization, utilization, averageMilli } };
  };
  const full = (name: string): number => ((requests.get(name) ?? 0) * Math.max(100, wanted.utilization)) / 100;
  return { ok: true, value: { ratio, full } };
}

function sumOf(values: Iterable<Pick<PodValue, "milli">>): number {
  let sum = 0;
  for (const { milli } of values) sum += milli;
  return sum;
}

/** The total request of the pod's long-running containers. */
function requestOf(
  { metadata, spec }: Pod,
  { resource, container }: { readonly resource: string; readonly container: string | undefined },
): Reading<number> {
  const name = metadata.name ?? "";
  const whole = spec?.resources?.requests?.[resource];
  if (container === undefined && whole !== undefined) return { ok: true, value: quantityMilliValue(quantityOf(whole)) };
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always");
  const asked = [...(spec?.containers ?? []), ...sidecars].filter(
    (each) => container === undefined || each.name === container,
  );
  if (asked.length === 0 && container !== undefined) return problem(`container ${container} not found in Pod ${name}`);
  let sum = 0;
  for (const each of asked) {
    const request = each.resources?.requests?.[resource];
    if (request === undefined)
      return problem(`missing request for ${resource} in container ${each.name} of Pod ${name}`);
    sum += quantityMilliValue(quantityOf(request));
  }
  return { ok: true, value: sum };
}
