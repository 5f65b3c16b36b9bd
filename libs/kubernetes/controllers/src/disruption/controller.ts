// Disruption controller: computes how many of a PodDisruptionBudget's pods may be evicted now. `kubectl drain` and
// preemption rely on that status.
import {
  type ControllerSpec,
  type EventNote,
  formatSelector,
  formatTime,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectKey,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  type Pod,
  type PodDisruptionBudget,
  resources,
  selectorMatches,
  selectorOf,
  trigger,
} from "@keelson/api";
import { LiveReads } from "../autoscaling/live-reads.ts";
import { budgetRetryMs, disruptionMs, recheckMs } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { bySelector, candidatePods, candidateSelectors, podsByLabel } from "../shared/label-indexes.ts";
import { isActive, isReady } from "../shared/pods.ts";
import { earliest, statusUpdate, withStatus } from "../shared/status.ts";
import { expectedPodsOf } from "./expected-pods.ts";
import { planStaleDisruption, staleDisruptionTrigger } from "./stale-disruption.ts";

const type = resources.poddisruptionbudgets;

export const disruptionController: ControllerSpec = {
  name: "disruption",
  component: "controllermanager",
  reads: [resources.deployments, resources.replicasets, resources.statefulsets, resources.replicationcontrollers],
  indexes: [podsByLabel, bySelector(type, ({ spec }) => spec?.selector?.matchLabels)],
  triggers: [
    trigger(type, (change) => (change.kind === "deleted" ? [] : [change.key])),
    trigger(resources.pods, (change, view) =>
      candidateSelectors(view, type, change)
        .filter((budget) => [change.previous, change.object].some((pod) => pod !== undefined && covers(budget, pod)))
        .map(keyOf),
    ),
    staleDisruptionTrigger,
  ],
  plan: (view, key, context) => planStaleDisruption(view, key, context) ?? planBudget(view, key, context),
};

/** Reconciles one PodDisruptionBudget. */
function planBudget(view: ObjectView, key: ObjectKey, { nowMs, answers }: PlanContext): Plan {
  const budget = view.get(type, key);
  if (budget?.spec === undefined) return idlePlan();
  const pods = candidatePods(view, budget, budget.spec.selector?.matchLabels).filter((pod) => covers(budget, pod));
  const reads = new LiveReads(answers);
  const found = expectedPodsOf(view, budget, { pods, reads });
  if (reads.open.length > 0) return { ...idlePlan(), asks: reads.open };
  if ("problem" in found) return { ...planUnknown(budget, found.problem, nowMs), wakeAtMs: nowMs + budgetRetryMs };
  if ("needsRevision" in found) return { steps: [], why: "", ...found, wakeAtMs: nowMs + recheckMs };
  const { expectedPods, desiredHealthy, unmanaged } = found;
  // An eviction counts against the budget until its pod is seen terminating, or for two minutes.
  const disrupted = Object.entries(budget.status?.disruptedPods ?? {}).filter(([name, since]) => {
    const pod = pods.find(({ metadata }) => metadata.name === name);
    return pod !== undefined && !isTerminating(pod) && (parseTime(since) ?? 0) + disruptionMs > nowMs;
  });
  const names = new Set(disrupted.map(([name]) => name));
  const currentHealthy = pods.filter(
    (pod) => isActive(pod) && isReady(pod) && !names.has(pod.metadata.name ?? ""),
  ).length;
  const disruptionsAllowed = expectedPods === 0 ? 0 : Math.max(0, currentHealthy - desiredHealthy);
  const allowed = disruptionsAllowed > 0;
  const before = budget.status?.conditions?.find((condition) => condition.type === "DisruptionAllowed");
  const status = allowed ? "True" : "False";
  const condition = {
    type: "DisruptionAllowed",
    status,
    reason: allowed ? "SufficientPods" : "InsufficientPods",
    message: "",
    observedGeneration: budget.metadata.generation ?? 0,
    lastTransitionTime: before?.status === status ? before.lastTransitionTime : formatTime(nowMs),
  };
  const write = statusUpdate(type, budget, {
    conditions: [condition],
    currentHealthy,
    desiredHealthy,
    ...(disrupted.length === 0 ? {} : { disruptedPods: Object.fromEntries(disrupted) }),
    disruptionsAllowed,
    expectedPods,
    observedGeneration: budget.metadata.generation ?? 0,
  });
  const ends = disrupted.map(([, since]) => (parseTime(since) ?? 0) + disruptionMs);
  const why = write === undefined ? "" : `${currentHealthy} healthy, ${desiredHealthy} needed`;
  const noPods = eventAbout(type, budget, { reason: "NoPods", message: "No matching pods found" });
  const events = write === undefined ? [] : pods.length === 0 ? [noPods] : unmanaged ? [unmanagedPods(budget)] : [];
  return { steps: [], ...withStatus(write), ...earliest(...ends), events, why };
}

function unmanagedPods(budget: PodDisruptionBudget): EventNote {
  const selector = formatSelector(selectorOf(budget.spec?.selector));
  return eventAbout(type, budget, {
    type: "Warning",
    reason: "UnmanagedPods",
    message:
      `Pods selected by this PodDisruptionBudget (selector: ${selector}) were found to be unmanaged. As a result, the ` +
      "status of the PDB cannot be calculated correctly, which may result in undefined behavior. To account for these " +
      'pods please set ".spec.minAvailable" field of the PDB to an integer value.',
  });
}

function covers({ spec }: PodDisruptionBudget, pod: Pod): boolean {
  return spec?.selector !== undefined && selectorMatches(selectorOf(spec.selector), pod.metadata.labels);
}

/** Allows no disruptions while the expected pod count is unknown. The other counts are unchanged. */
function planUnknown(budget: PodDisruptionBudget, problem: string, nowMs: number): Plan {
  const before = budget.status?.conditions?.find(({ type: name }) => name === "DisruptionAllowed");
  const condition = {
    type: "DisruptionAllowed",
    status: "False",
    reason: "SyncFailed",
    message: problem,
    observedGeneration: budget.metadata.generation ?? 0,
    lastTransitionTime: before?.status === "False" ? before.lastTransitionTime : formatTime(nowMs),
  };
  const { currentHealthy = 0, desiredHealthy = 0, expectedPods = 0 } = budget.status ?? {};
  const write = statusUpdate(type, budget, {
    ...budget.status,
    currentHealthy,
    desiredHealthy,
    expectedPods,
    disruptionsAllowed: 0,
    conditions: [condition],
  });
  if (write === undefined) return idlePlan();
  const event = eventAbout(type, budget, {
    type: "Warning",
    reason: "CalculateExpectedPodCountFailed",
    message: `Failed to calculate the number of expected pods: ${problem}`,
  });
  return { steps: [], status: write, events: [event], why: problem };
}
