// Reconciles one autoscaler: reads the target's scale and the metrics, and sets the replica count. minReplicas and
// maxReplicas apply even when no metrics are available. Decisions, conditions and Events follow upstream.
import {
  type Action,
  type EventNote,
  formatTime,
  type HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerStatus,
  type HPAScalingRules,
  idlePlan,
  isTerminating,
  keyOf,
  type MetricSpec,
  type MetricStatus,
  type ObjectKey,
  type ObjectView,
  parseSelector,
  type Plan,
  type PlanContext,
  quantityMilliValue,
  quantityOf,
  resources,
  type Selector,
  selectorMatches,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { statusUpdate, withStatus } from "../shared/status.ts";
import { normalize, rescaled, type ScalingMemory } from "./behavior.ts";
import { Conditions } from "./conditions.ts";
import { evaluateMetric, type MetricOutcome, type Proposal } from "./metric.ts";
import { LiveReads } from "./live-reads.ts";
import type { Tolerance } from "./replicas.ts";
import { readTarget, sameTarget, type Target } from "./target.ts";

export type AutoscalerOptions = {
  /** Interval between reconciles of one autoscaler. */
  readonly syncPeriodMs: number;
  readonly downscaleStabilizationMs: number;
  readonly tolerance: number;
  readonly cpuInitializationMs: number;
  readonly initialReadinessMs: number;
};

const type = resources.horizontalpodautoscalers;

/** The state of the current reconcile. */
type Reconcile = {
  readonly view: ObjectView;
  readonly context: PlanContext;
  readonly options: AutoscalerOptions;
  readonly autoscaler: HorizontalPodAutoscaler;
  readonly spec: NonNullable<HorizontalPodAutoscaler["spec"]>;
  readonly conditions: Conditions;
  readonly reads: LiveReads;
  readonly events: EventNote[];
};

export function planAutoscaler(
  options: AutoscalerOptions,
  view: ObjectView,
  key: ObjectKey,
  context: PlanContext,
): Plan {
  const autoscaler = view.get(type, key);
  if (autoscaler?.spec === undefined || isTerminating(autoscaler)) return idlePlan();
  const reconcile: Reconcile = {
    view,
    context,
    options,
    autoscaler,
    spec: autoscaler.spec,
    conditions: new Conditions(context.nowMs, autoscaler),
    reads: new LiveReads(context.answers),
    events: [],
  };
  const plan = planReconcile(reconcile);
  const { open } = reconcile.reads;
  if (open.length > 0) return { steps: [], asks: open, why: "" };
  return { memory: context.memory, events: reconcile.events, wakeAtMs: context.nowMs + options.syncPeriodMs, ...plan };
}

function planReconcile(reconcile: Reconcile): Plan {
  const { autoscaler, spec, conditions, reads, context } = reconcile;
  const refused = scaleRejection(context);
  if (refused !== undefined) {
    conditions.set("AbleToScale", false, {
      reason: "FailedUpdateScale",
      message: `the HPA controller was unable to update the target scale: ${refused}`,
    });
    return keepScale(reconcile, autoscaler.status?.currentReplicas ?? 0, refused);
  }
  const target = readTarget(reads, autoscaler.metadata.namespace ?? "", spec.scaleTargetRef);
  if (!target.ok) {
    const message = `the HPA controller was unable to get the target's current scale: ${target.problem}`;
    conditions.set("AbleToScale", false, { reason: "FailedGetScale", message });
    warn(reconcile, "FailedGetScale", target.problem);
    return { steps: [], ...withStatus(statusOf(reconcile, autoscaler.status ?? {})), why: message };
  }
  conditions.set("AbleToScale", true, {
    reason: "SucceededGetScale",
    message: "the HPA controller was able to get the target's current scale",
  });
  return planScale(reconcile, target.value);
}

function planScale(reconcile: Reconcile, target: Target): Plan {
  const { spec, conditions, context } = reconcile;
  const current = target.scale.spec.replicas;
  const min = spec.minReplicas ?? 1;
  const memory = (context.memory as ScalingMemory | undefined) ?? {
    recommendations: [{ replicas: current, atMs: context.monoMs }],
    events: [],
  };
  if (current > 0 && conditions.holds("ScaledToZero") === true) noteScaledToZero(conditions, false);
  if (current === 0 && !hasScaledToZero(reconcile)) {
    const message = "scaling is disabled since the replica count of the target is zero";
    conditions.set("ScalingActive", false, { reason: "ScalingDisabled", message });
    return applyScale(reconcile, { target, replicas: 0, memory, metrics: [], why: message });
  }
  if (current > spec.maxReplicas) {
    const why = "Current number of replicas above Spec.MaxReplicas";
    return applyScale(reconcile, { target, replicas: spec.maxReplicas, memory, metrics: [], why });
  }
  if (current < min) {
    const why = "Current number of replicas below Spec.MinReplicas";
    return applyScale(reconcile, { target, replicas: min, memory, metrics: [], why });
  }
  const measured = measure(reconcile, target);
  if ("problem" in measured) {
    warn(reconcile, "FailedComputeMetricsReplicas", measured.problem);
    return { ...keepScale(reconcile, current, measured.problem, measured.metrics), memory };
  }
  const { proposal, metrics } = measured;
  const wanted = normalize(
    {
      current,
      desired: proposal.replicas,
      min,
      max: spec.maxReplicas,
      nowMs: context.monoMs,
      behavior: spec.behavior,
      downscaleStabilizationMs: reconcile.options.downscaleStabilizationMs,
    },
    memory,
  );
  conditions.set("AbleToScale", true, wanted.able).set("ScalingLimited", wanted.limited.holds, wanted.limited);
  const why = proposal.replicas > current ? `${proposal.name} above target` : "All metrics below target";
  return applyScale(reconcile, { target, replicas: wanted.replicas, memory: wanted.memory, metrics, why });
}

/** A target that a person scaled to zero is paused, and one that the autoscaler scaled to zero can be woken. */
function hasScaledToZero({ autoscaler: { status }, spec, conditions }: Reconcile): boolean {
  // A stored autoscaler may have scaled to zero without setting the condition.
  return conditions.holds("ScaledToZero") ?? (spec.minReplicas === 0 && status?.lastScaleTime !== undefined);
}

function noteScaledToZero(conditions: Conditions, holds: boolean): void {
  conditions.set("ScaledToZero", holds, {
    reason: holds ? "ScaledToZero" : "NotScaledToZero",
    message: `the HPA controller ${holds ? "scaled" : "did not scale"} the workload to zero`,
  });
}

type Measured =
  | { readonly proposal: Proposal; readonly metrics: readonly MetricStatus[] }
  | { readonly problem: string; readonly metrics: readonly MetricStatus[] };

/** Returns the largest proposal. If some metrics failed, it is used only if it does not scale down. */
function measure(reconcile: Reconcile, { scale }: Target): Measured {
  const { view, autoscaler, spec, conditions, reads, context, options } = reconcile;
  const { namespace = "" } = autoscaler.metadata;
  const selector = selectorOfScale(reconcile, scale.status.selector);
  if ("problem" in selector) return { ...selector, metrics: [] };
  const question = {
    reads,
    namespace,
    selector: scale.status.selector,
    running: scale.status.replicas,
    situation: {
      pods: view.list(resources.pods, namespace).filter(({ metadata }) => selectorMatches(selector, metadata.labels)),
      replicas: scale.spec.replicas,
      tolerance: toleranceOf(spec, options.tolerance),
      nowMs: context.nowMs,
      cpuInitializationMs: options.cpuInitializationMs,
      initialReadinessMs: options.initialReadinessMs,
    },
  };
  const specs = (spec.metrics ?? []).length === 0 ? defaultMetrics : (spec.metrics ?? []);
  const outcomes = specs.map((metric) => evaluateMetric(question, metric));
  const failed = outcomes.filter((outcome) => !outcome.ok);
  for (const { reason, problem } of failed) warn(reconcile, reason, problem);
  const metrics = outcomes.map((outcome) => (outcome.ok ? outcome.value.status : { type: "" }));
  const proposal = largestOf(outcomes);
  const [first] = failed;
  if (proposal !== undefined && (first === undefined || proposal.replicas >= scale.spec.replicas)) {
    const message = `the HPA was able to successfully calculate a replica count from ${proposal.name}`;
    conditions.set("ScalingActive", true, { reason: "ValidMetricFound", message });
    return { proposal, metrics };
  }
  const message = `the HPA was unable to compute the replica count: ${first?.problem ?? ""}`;
  conditions.set("ScalingActive", false, { reason: first?.reason ?? "", message });
  const count = `${failed.length} invalid out of ${specs.length}`;
  return { problem: `invalid metrics (${count}), first error is: ${first?.summary ?? ""}`, metrics };
}

/** The default for an autoscaling/v1 object without a CPU target. */
const defaultMetrics: readonly MetricSpec[] = [
  { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 80 } } },
];

function largestOf(outcomes: readonly MetricOutcome[]): Proposal | undefined {
  let largest: Proposal | undefined;
  for (const outcome of outcomes)
    if (outcome.ok && (largest === undefined || outcome.value.replicas > largest.replicas)) largest = outcome.value;
  return largest;
}

function toleranceOf({ behavior }: Reconcile["spec"], common: number): Tolerance {
  const own = (rules: HPAScalingRules | undefined): number =>
    rules?.tolerance === undefined ? common : quantityMilliValue(quantityOf(rules.tolerance)) / 1000;
  return { up: own(behavior?.scaleUp), down: own(behavior?.scaleDown) };
}

/** Parses the target's selector; it is ambiguous if another autoscaler scales the same target. */
function selectorOfScale(reconcile: Reconcile, text: string): Selector | { readonly problem: string } {
  const { view, autoscaler, spec } = reconcile;
  if (text === "") {
    const message = "the HPA target's scale is missing a selector";
    return invalidSelector(reconcile, { event: "SelectorRequired", problem: "selector is required", message });
  }
  const parsed = parseSelector(text);
  if (!parsed.ok) {
    const problem = `couldn't convert selector into a corresponding internal selector object: ${parsed.message}`;
    return invalidSelector(reconcile, { event: "InvalidSelector", problem, message: problem });
  }
  const sharing = view
    .list(type, autoscaler.metadata.namespace ?? "")
    .filter((other) => other.spec !== undefined && sameTarget(other.spec.scaleTargetRef, spec.scaleTargetRef));
  if (sharing.length <= 1) return parsed.selector;
  const problem = `pods by selector ${text} are controlled by multiple HPAs: [${sharing.map(keyOf).join(" ")}]`;
  return invalidSelector(reconcile, { event: "AmbiguousSelector", problem, message: problem });
}

function invalidSelector(
  reconcile: Reconcile,
  { event, problem, message }: { readonly event: string; readonly problem: string; readonly message: string },
): { readonly problem: string } {
  warn(reconcile, event, problem);
  const reason = event === "SelectorRequired" ? "InvalidSelector" : event;
  reconcile.conditions.set("ScalingActive", false, { reason, message });
  return { problem };
}

type ScaleDecision = {
  readonly target: Target;
  readonly replicas: number;
  readonly memory: ScalingMemory;
  readonly metrics: readonly MetricStatus[];
  readonly why: string;
};

/** Updates the scale if the replica count changed, then the status. */
function applyScale(reconcile: Reconcile, { target, replicas, memory, metrics, why }: ScaleDecision): Plan {
  const { autoscaler, conditions, context, spec } = reconcile;
  const currentReplicas = target.scale.spec.replicas;
  const status = { currentReplicas, desiredReplicas: replicas, currentMetrics: metrics };
  if (replicas === currentReplicas) {
    const { lastScaleTime } = autoscaler.status ?? {};
    const write = statusOf(reconcile, { ...status, ...(lastScaleTime === undefined ? {} : { lastScaleTime }) });
    return { steps: [], ...withStatus(write), memory, why: "" };
  }
  conditions.set("AbleToScale", true, {
    reason: "SucceededRescale",
    message: `the HPA controller was able to update the target scale to ${replicas}`,
  });
  noteScaledToZero(conditions, replicas === 0);
  const succeeded = `New size: ${replicas}; reason: ${why}`;
  const failure = { type: "Warning", reason: "FailedRescale", message: `${succeeded}; error: {error}` } as const;
  const scale: Action = {
    verb: "update",
    type: target.type,
    object: { ...target.scale, spec: { replicas } } as Target["scale"],
    subresource: "scale",
    event: eventAbout(type, autoscaler, { reason: "SuccessfulRescale", message: succeeded }),
    failureEvent: eventAbout(type, autoscaler, failure),
  };
  const write = statusOf(reconcile, { ...status, lastScaleTime: formatTime(context.nowMs) });
  const event = { change: replicas - currentReplicas, atMs: context.monoMs };
  // The status is a separate step, because it is only true once the scale has been written. A scale to zero comes second
  // all the same: if the status were lost after it, the target would count as paused and never be scaled up.
  const steps = write === undefined ? [[scale]] : [[scale], [write]];
  return {
    steps: replicas === 0 ? steps.toReversed() : steps,
    memory: rescaled(memory, event, spec.behavior),
    why: `HorizontalPodAutoscaler ${reconcile.autoscaler.metadata.name ?? ""}: ${why}`,
  };
}

/** Why the last scale update was rejected. */
function scaleRejection({ failure }: PlanContext): string | undefined {
  const action = failure?.action;
  return action?.verb === "update" && action.subresource === "scale" ? failure?.message : undefined;
}

/** Leaves the scale unchanged and reports the reason in the status. */
function keepScale(
  reconcile: Reconcile,
  currentReplicas: number,
  why: string,
  metrics?: readonly MetricStatus[],
): Plan {
  const before = reconcile.autoscaler.status;
  const currentMetrics = metrics ?? before?.currentMetrics ?? [];
  const status = { ...before, currentReplicas, desiredReplicas: before?.desiredReplicas ?? 0, currentMetrics };
  return { steps: [], ...withStatus(statusOf(reconcile, status)), why };
}

function statusOf(
  { autoscaler, conditions }: Reconcile,
  status: Partial<HorizontalPodAutoscalerStatus>,
): Action | undefined {
  const { desiredReplicas = 0 } = status;
  const { generation } = autoscaler.metadata;
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  return statusUpdate(type, autoscaler, { ...status, ...observed, desiredReplicas, conditions: conditions.list });
}

function warn({ autoscaler, events }: Reconcile, reason: string, message: string): void {
  events.push(eventAbout(type, autoscaler, { type: "Warning", reason, message }));
}
