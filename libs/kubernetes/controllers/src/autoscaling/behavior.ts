// Applies an autoscaler's scaling behavior to the desired replica count: stabilization windows, rate policies, and
// minReplicas and maxReplicas. Reasons and messages are upstream's.
import type { HPAScalingRules, HorizontalPodAutoscalerBehavior } from "@keelson/api";

/** `atMs` is monotonic. */
export type Recommendation = { readonly replicas: number; readonly atMs: number };
/** Pods added, or removed if negative. */
export type ScaleEvent = { readonly change: number; readonly atMs: number };

/** State carried from one reconcile of an autoscaler to the next. */
export type ScalingMemory = {
  readonly recommendations: readonly Recommendation[];
  readonly events: readonly ScaleEvent[];
};

export type Bounds = { readonly min: number; readonly max: number };
export type Ask = Bounds & {
  readonly current: number;
  readonly desired: number;
  readonly nowMs: number;
  readonly behavior: HorizontalPodAutoscalerBehavior | undefined;
  /** The scale-down stabilization window for autoscalers that do not set one. */
  readonly downscaleStabilizationMs: number;
};

type Verdict = { readonly reason: string; readonly message: string };
export type Normalized = {
  readonly replicas: number;
  readonly able: Verdict;
  readonly limited: Verdict & { readonly holds: boolean };
  readonly memory: ScalingMemory;
};

/** Returns the replica count that may be set now. */
export function normalize(ask: Ask, memory: ScalingMemory): Normalized {
  const windows = windowsOf(ask);
  const stable = stabilize(ask, memory.recommendations, windows);
  const limit = limitOf(ask, stable, memory.events);
  const up = ask.desired >= ask.current && ask.behavior !== undefined;
  const recent = up
    ? "recent recommendations were lower than current one, applying the lowest recent recommendation"
    : "recent recommendations were higher than current one, applying the highest recent recommendation";
  const keptMs = ask.nowMs - Math.max(windows.upMs, windows.downMs);
  const recommendations = memory.recommendations.filter(({ atMs }) => atMs >= keptMs);
  return {
    replicas: limit.replicas,
    able:
      stable === ask.desired
        ? { reason: "ReadyForNewScale", message: "recommended size matches current size" }
        : { reason: up ? "ScaleUpStabilized" : "ScaleDownStabilized", message: recent },
    limited: { reason: limit.reason, message: limit.message, holds: limit.replicas !== stable },
    memory: {
      recommendations: [...recommendations, { replicas: ask.desired, atMs: ask.nowMs }],
      events: memory.events.filter(({ atMs }) => atMs > ask.nowMs - longestPeriodMs(ask.behavior)),
    },
  };
}

/** Records a scale event. Events are only needed if the autoscaler has scaling policies. */
export function rescaled(memory: ScalingMemory, event: ScaleEvent, behavior: Ask["behavior"]): ScalingMemory {
  return behavior === undefined ? memory : { ...memory, events: [...memory.events, event] };
}

type Windows = { readonly upMs: number; readonly downMs: number };

function windowsOf({ behavior, downscaleStabilizationMs }: Ask): Windows {
  const down = behavior?.scaleDown?.stabilizationWindowSeconds;
  return {
    upMs: (behavior?.scaleUp?.stabilizationWindowSeconds ?? 0) * 1000,
    downMs: down === undefined ? downscaleStabilizationMs : down * 1000,
  };
}

/** Scales up to at most the lowest recent recommendation, and down to at least the highest. */
function stabilize(
  { current, desired, nowMs, behavior }: Ask,
  recent: readonly Recommendation[],
  { upMs, downMs }: Windows,
): number {
  const within = (windowMs: number): readonly number[] =>
    recent.filter(({ atMs }) => atMs > nowMs - windowMs).map(({ replicas }) => replicas);
  const lowest = Math.min(desired, ...within(upMs));
  const highest = Math.max(desired, ...within(downMs));
  return behavior === undefined ? highest : Math.min(Math.max(current, lowest), highest);
}

type Limit = Verdict & { readonly replicas: number };
const inRange: Verdict = {
  reason: "DesiredWithinRange",
  message: "the desired count is within the acceptable range",
};
const tooFew: Verdict = {
  reason: "TooFewReplicas",
  message: "the desired replica count is less than the minimum replica count",
};
const tooMany: Verdict = {
  reason: "TooManyReplicas",
  message: "the desired replica count is more than the maximum replica count",
};
const tooFast: Verdict = {
  reason: "ScaleUpLimit",
  message: "the desired replica count is increasing faster than the maximum scale rate",
};
const tooFastDown: Verdict = {
  reason: "ScaleDownLimit",
  message: "the desired replica count is decreasing faster than the maximum scale rate",
};

function limitOf({ current, min, max, nowMs, behavior }: Ask, wanted: number, events: readonly ScaleEvent[]): Limit {
  if (behavior === undefined) {
    const fastest = Math.max(2 * current, 4);
    if (wanted < min) return { replicas: min, ...tooFew };
    if (wanted > Math.min(max, fastest))
      return max > fastest ? { replicas: fastest, ...tooFast } : { replicas: max, ...tooMany };
    return { replicas: wanted, ...inRange };
  }
  const from = { current, nowMs, events };
  if (wanted > current) {
    const fastest = Math.max(current, mostReplicas(from, behavior.scaleUp));
    if (wanted > Math.min(max, fastest))
      return max > fastest ? { replicas: fastest, ...tooFast } : { replicas: max, ...tooMany };
  } else if (wanted < current) {
    const fastest = Math.min(current, fewestReplicas(from, behavior.scaleDown));
    if (wanted < Math.max(min, fastest))
      return min < fastest ? { replicas: fastest, ...tooFastDown } : { replicas: min, ...tooFew };
  }
  return { replicas: wanted, ...inRange };
}

type From = { readonly current: number; readonly nowMs: number; readonly events: readonly ScaleEvent[] };

function mostReplicas(from: From, rules: HPAScalingRules | undefined): number {
  if (rules?.selectPolicy === "Disabled") return from.current;
  const proposals = (rules?.policies ?? []).map(({ type, value, periodSeconds }) => {
    const before = replicasBefore(from, periodSeconds);
    return type === "Pods" ? before + value : Math.ceil(before * (1 + value / 100));
  });
  return rules?.selectPolicy === "Min" ? Math.min(...proposals) : Math.max(...proposals);
}

function fewestReplicas(from: From, rules: HPAScalingRules | undefined): number {
  if (rules?.selectPolicy === "Disabled") return from.current;
  const proposals = (rules?.policies ?? []).map(({ type, value, periodSeconds }) => {
    const before = replicasBefore(from, periodSeconds);
    return type === "Pods" ? before - value : Math.trunc(before * (1 - value / 100));
  });
  return rules?.selectPolicy === "Min" ? Math.max(...proposals) : Math.min(...proposals);
}

/** The replica count at the start of the period. */
function replicasBefore({ current, nowMs, events }: From, periodSeconds: number): number {
  const since = events.filter(({ atMs }) => atMs > nowMs - periodSeconds * 1000);
  return since.reduce((replicas, { change }) => replicas - change, current);
}

function longestPeriodMs(behavior: Ask["behavior"]): number {
  const policies = [...(behavior?.scaleUp?.policies ?? []), ...(behavior?.scaleDown?.policies ?? [])];
  return Math.max(0, ...policies.map(({ periodSeconds }) => periodSeconds)) * 1000;
}
