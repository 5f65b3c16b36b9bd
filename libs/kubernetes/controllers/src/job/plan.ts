// Job: runs pods until enough have succeeded or too many have failed. An interim condition (SuccessCriteriaMet,
// FailureTarget) is set first, and the terminal one once no pod is running and every finished pod is counted.
import {
  type Action,
  type EventNote,
  formatTime,
  idlePlan,
  isTerminating,
  type Job,
  type JobCondition,
  type JobStatus,
  keyOf,
  type ObjectKey,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
} from "@keelson/api";
import { burstReplicas, recheckMs } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { candidatesOf } from "../shared/indexes.ts";
import { selectorMatches } from "../shared/labels.ts";
import { claim, controllerReferenceOf } from "../shared/owners.ts";
import { deletePod, slowStart } from "../shared/pod-from-template.ts";
import { createdMs, isActive, isReady, isStopping } from "../shared/pods.ts";
import { earliest, statusUpdate, withStatus } from "../shared/status.ts";
import type { Facts } from "./facts.ts";
import { waitsForTermination } from "./failure-policy.ts";
import { completionIndex, parseIndexes } from "./indexes.ts";
import { indexFailures, indexRetryAtMs } from "./per-index.ts";
import { jobPods } from "./pods.ts";
import { backoffOf, retryAtMs } from "./retry.ts";
import { condition, countedStatus, resumedConditions, withConditions } from "./status.ts";
import { isTracked, release, tallyOf, trackedPods, trackingFinalizer } from "./tally.ts";
import { deadlineMs, verdictOf, type Verdict } from "./verdict.ts";

const type = resources.jobs;

/** Reconciles one Job. */
export function planJob(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const job = view.get(type, key);
  const left = planOrphanedPods(view, key, { job, nowMs: context.nowMs });
  if (left !== undefined) return left;
  if (
    job?.spec === undefined ||
    (job.spec.managedBy ?? "kubernetes.io/job-controller") !== "kubernetes.io/job-controller"
  )
    return idlePlan();
  const claims = claim({
    ownerType: type,
    owner: job,
    selector: job.spec.selector,
    type: resources.pods,
    candidates: candidatesOf(view, resources.pods, job),
    finalizer: trackingFinalizer,
  });
  const tally = tallyOf(job, claims.mine);
  const active = claims.mine.filter(isActive);
  if (isEnded(job) || isTerminating(job)) {
    const steps = [tally.allReleases, isEnded(job) ? active.map((pod) => deletePod(type, job, pod)) : []].filter(
      (step) => step.length > 0,
    );
    return { steps, why: steps.length === 0 ? "" : "has finished: removes the finalizers of its pods" };
  }
  const memory = backoffOf(job, claims.mine, context);
  if (claims.actions.length > 0)
    return { steps: [claims.actions], memory, why: `${claims.actions.length} pods to adopt or release` };
  const isIndexed = job.spec.completionMode === "Indexed";
  // An Indexed Job's completions can be reduced; higher indexes then no longer count.
  const { completions = 0 } = job.spec;
  const isWanted = (index: number | undefined): boolean => index !== undefined && index < completions;
  const kept = new Map(active.toSorted(leastAdvancedFirst).map((pod) => [completionIndex(pod), pod]));
  const isKept = (pod: Pod): boolean => isWanted(completionIndex(pod)) && kept.get(completionIndex(pod)) === pod;
  const unwanted = isIndexed ? active.filter((pod) => !isKept(pod)) : [];
  if (unwanted.length > 0)
    return {
      steps: deleteUncounted(job, unwanted),
      memory,
      why: `${unwanted.length} pods have a duplicate or unwanted index`,
    };
  const completed = new Set(
    isIndexed ? [...parseIndexes(job.status?.completedIndexes), ...tally.succeededIndexes].filter(isWanted) : [],
  );
  const facts: Facts = {
    job,
    pods: claims.mine,
    active,
    tally,
    completed,
    failures: isIndexed ? indexFailures(job, { pods: claims.mine, active, completed }) : undefined,
    succeeded: isIndexed ? completed.size : tally.totalSucceeded,
    backoff: memory,
    context,
  };
  const verdict = verdictOf(facts);
  return verdict === undefined ? { ...planRunning(facts), memory } : planEnding(facts, verdict);
}

/** Removes the finalizer from pods of a deleted Job with this name. Undefined if there are no such pods. */
function planOrphanedPods(
  view: ObjectView,
  key: ObjectKey,
  { job, nowMs }: { readonly job: Job | undefined; readonly nowMs: number },
): Plan | undefined {
  const left = view
    .by(resources.pods, trackedPods.name, key)
    .filter((pod) => ownerUid(pod) !== job?.metadata.uid && !isAdoptable(job, pod));
  if (left.length === 0) return undefined;
  // The Job is certainly deleted, rather than not cached yet, once its informer has reached the pod's revision.
  const jobsRevision = view.revision(type);
  const revisionOf = (pod: Pod): number => Number(pod.metadata.resourceVersion ?? 0);
  const certain = left.filter((pod) => view.gone(type, ownerUid(pod)) || jobsRevision >= revisionOf(pod));
  const steps = stepsOf(certain.map(release));
  const why = certain.length === 0 ? "" : `removes the finalizers of ${certain.length} pods of a deleted Job`;
  if (certain.length === left.length) return { steps, why };
  return { steps, why, needsRevision: Math.max(...left.map(revisionOf)), wakeAtMs: nowMs + recheckMs };
}

/** Whether the Job adopts the pod, with its finalizer, in this same plan. */
function isAdoptable(job: Job | undefined, pod: Pod): boolean {
  return (
    job !== undefined &&
    !isEnded(job) &&
    !isTerminating(job) &&
    !isTerminating(pod) &&
    controllerReferenceOf(pod) === undefined &&
    selectorMatches(job.spec?.selector, pod.metadata.labels)
  );
}

function ownerUid(pod: Pod): string {
  return controllerReferenceOf(pod)?.uid ?? "";
}

function isEnded(job: Job): boolean {
  return (
    job.status?.conditions?.some(
      (condition) => (condition.type === "Complete" || condition.type === "Failed") && condition.status === "True",
    ) === true
  );
}

function planEnding(facts: Facts, verdict: Verdict): Plan {
  const { job, pods, active, tally, context } = facts;
  // Pods still running when the Job succeeds must not count as failed.
  const deletions =
    verdict.kind === "Complete"
      ? deleteUncounted(job, active)
      : stepsOf(active.map((pod) => deletePod(type, job, pod)));
  const { succeeded, failed } = tally.uncounted;
  const settled = active.length === 0 && !pods.some(isStopping) && succeeded.length + failed.length === 0;
  const first: JobCondition = condition(
    job,
    verdict.kind === "Failed" ? "FailureTarget" : "SuccessCriteriaMet",
    verdict,
    context.nowMs,
  );
  const conditions = withConditions(
    job,
    settled ? [first, condition(job, verdict.kind, verdict, context.nowMs)] : [first],
  );
  // The start may be by a clock that was ahead of this one, and the API rejects a completion before it.
  const endMs = Math.max(context.nowMs, parseTime(job.status?.startTime) ?? 0);
  const ended = settled && verdict.kind === "Complete" ? { completionTime: formatTime(endMs) } : {};
  const status: JobStatus = { startTime: formatTime(context.nowMs), ...countedStatus(facts), conditions, ...ended };
  const events = settled ? [endEvent(job, verdict)] : [];
  return {
    steps: [...stepsOf(tally.releases), ...deletions],
    ...withStatus(statusUpdate(type, job, status)),
    events,
    why: settled ? `has finished: ${verdict.reason}` : `${verdict.reason}: waits for its pods to end`,
  };
}

function endEvent(job: Job, { kind, reason, message }: Verdict): EventNote {
  return kind === "Complete"
    ? eventAbout(type, job, { reason: "Completed", message: "Job completed" })
    : eventAbout(type, job, { type: "Warning", reason, message });
}

function planRunning(facts: Facts): Plan {
  const { job, active, tally, context } = facts;
  if (job.spec?.suspend === true) return planSuspended(facts);
  const conditions = resumedConditions(job, context.nowMs);
  const started = job.status?.startTime ?? formatTime(context.nowMs);
  const status: JobStatus = {
    ...countedStatus(facts),
    startTime: started,
    ...(conditions.length === 0 ? {} : { conditions }),
  };
  const write = writeStatus(job, status);
  const wanted = wantedActive(facts);
  const places = wanted - active.length;
  const missing =
    places <= 0 ? places : Math.max(0, Math.min(places - terminatingUnreplaced(facts).length, burstReplicas));
  const releases = releasesOf(facts);
  const deadline = deadlineMs({ ...job, status });
  const free = freeIndexes(facts, missing);
  const waitsMs =
    facts.failures === undefined ? retryAtMs(facts.backoff) : free.indexes.length > 0 ? undefined : free.retryMs;
  if (missing > 0 && waitsMs !== undefined && waitsMs > context.nowMs) {
    return {
      steps: stepsOf(releases),
      ...write,
      ...earliest(waitsMs, deadline),
      why: `${tally.totalFailed} pods failed: the next one starts at ${formatTime(waitsMs)}`,
    };
  }
  const made = { indexes: free.indexes, replaced: facts.failures?.last, prng: context.prng };
  const count = job.spec?.completionMode === "Indexed" ? free.indexes.length : missing;
  const creations = missing > 0 ? jobPods(job, { ...made, count }) : [];
  const surplus = missing < 0 ? active.toSorted(leastAdvancedFirst).slice(0, -missing) : [];
  const steps = [...stepsOf(releases), ...deleteUncounted(job, surplus), ...slowStart(creations)];
  const idle = steps.length === 0 && write.status === undefined;
  const why = `${facts.succeeded} succeeded, ${active.length} active of ${wanted} wanted`;
  return { steps, ...write, ...earliest(free.retryMs, deadline), why: idle ? "" : why };
}

/** The order in which surplus pods are deleted, so that the least work is lost. */
function leastAdvancedFirst(a: Pod, b: Pod): number {
  const progress = (pod: Pod): number =>
    [pod.spec?.nodeName !== undefined, pod.status?.phase === "Running", isReady(pod)].filter(Boolean).length;
  return Number(isTracked(a)) - Number(isTracked(b)) || progress(a) - progress(b) || createdMs(b) - createdMs(a);
}

/** The status write, with an Event if it suspends or resumes the Job. */
function writeStatus(job: Job, status: JobStatus): Pick<Plan, "status"> {
  const write = statusUpdate(type, job, status);
  const isSuspended = (of: JobStatus | undefined): boolean =>
    of?.conditions?.some((one) => one.type === "Suspended" && one.status === "True") === true;
  if (write === undefined || isSuspended(status) === isSuspended(job.status)) return withStatus(write);
  const reason = isSuspended(status) ? "Suspended" : "Resumed";
  return { status: { ...write, event: eventAbout(type, job, { reason, message: `Job ${reason.toLowerCase()}` }) } };
}

/** Finalizer removals, except for an index's last failed pod, which is needed until its replacement exists. */
function releasesOf({ tally, failures }: Facts): readonly Action[] {
  const held = new Set([...(failures?.last.values() ?? [])].map(keyOf));
  return tally.releases.filter((action) => !("key" in action && held.has(action.key)));
}

function stepsOf(actions: readonly Action[]): readonly (readonly Action[])[] {
  return actions.length === 0 ? [] : [actions];
}

/** Deletes pods without counting them as failed, by removing their finalizers first. */
function deleteUncounted(job: Job, pods: readonly Pod[]): readonly (readonly Action[])[] {
  return [...stepsOf(pods.filter(isTracked).map(release)), ...stepsOf(pods.map((pod) => deletePod(type, job, pod)))];
}

function planSuspended(facts: Facts): Plan {
  const { job, active, context } = facts;
  const suspended = condition(job, "Suspended", { reason: "JobSuspended", message: "Job suspended" }, context.nowMs);
  const { startTime: _start, ...counted } = countedStatus(facts);
  const status: JobStatus = { ...counted, conditions: withConditions(job, [suspended]) };
  const steps = [...stepsOf(releasesOf(facts)), ...deleteUncounted(job, active)];
  const write = writeStatus(job, status);
  return { steps, ...write, why: steps.length === 0 && write.status === undefined ? "" : "is suspended" };
}

function wantedActive({ job, succeeded, active, tally, failures }: Facts): number {
  const parallelism = job.spec?.parallelism ?? 1;
  const { completions } = job.spec ?? {};
  // Without spec.completions, the first success means that no new pods are created.
  if (completions === undefined) return tally.totalSucceeded > 0 ? Math.min(active.length, parallelism) : parallelism;
  return Math.min(parallelism, Math.max(0, completions - succeeded - (failures?.failed.size ?? 0)));
}

/** Terminating pods that are not replaced yet, because the Job waits for their final phase. */
function terminatingUnreplaced({ job, pods }: Facts): readonly Pod[] {
  return waitsForTermination(job) ? pods.filter(isStopping) : [];
}

type FreeIndexes = {
  /** The lowest indexes that may get a pod now. */
  readonly indexes: readonly number[];
  /** When the next index leaves its backoff. */
  readonly retryMs: number | undefined;
};

function freeIndexes(facts: Facts, count: number): FreeIndexes {
  const { job, active, completed, failures, context } = facts;
  if (job.spec?.completionMode !== "Indexed") return { indexes: [], retryMs: undefined };
  const taken = new Set([...active, ...terminatingUnreplaced(facts)].map(completionIndex));
  const free: number[] = [];
  let retryMs: number | undefined;
  for (let index = 0; index < (job.spec.completions ?? 0) && free.length < count; index++) {
    if (completed.has(index) || taken.has(index) || failures?.failed.has(index) === true) continue;
    const before = failures?.last.get(index);
    const dueMs = before === undefined ? 0 : indexRetryAtMs(before, facts.backoff);
    if (dueMs <= context.nowMs) free.push(index);
    else retryMs = Math.min(retryMs ?? dueMs, dueMs);
  }
  return { indexes: free, retryMs };
}
