// Jobs with `backoffLimitPerIndex`: failures are counted per index, and an index that exceeds the limit is marked
// failed while the others continue. The count is an annotation on the index's newest pod, so the last failed pod keeps
// its finalizer until its replacement exists. Follows upstream's job controller.
import type { Job, Pod } from "@keelson/api";
import { matchFailurePolicy } from "./failure-policy.ts";
import { completionIndex, parseIndexes } from "./indexes.ts";
import { type Backoff, finishedAtMs, retryDelayMs } from "./retry.ts";
import { hasFailed, isTracked } from "./tally.ts";

const failuresAnnotation = "batch.kubernetes.io/job-index-failure-count";
const ignoredAnnotation = "batch.kubernetes.io/job-index-ignored-failure-count";

export type IndexFailures = {
  /** Indexes that have failed permanently. */
  readonly failed: ReadonlySet<number>;
  /** The last failed pod of each index that will be retried. */
  readonly last: ReadonlyMap<number, Pod>;
};

type Known = {
  readonly pods: readonly Pod[];
  readonly active: readonly Pod[];
  readonly completed: ReadonlySet<number>;
};

/** Undefined if the Job has no backoffLimitPerIndex. */
export function indexFailures(job: Job, { pods, active, completed }: Known): IndexFailures | undefined {
  const { backoffLimitPerIndex: limit, completions = 0 } = job.spec ?? {};
  if (limit === undefined) return undefined;
  // A pod without the finalizer was already counted, or was deleted by the Job itself.
  const failures = pods.flatMap((pod) => {
    const index = isTracked(pod) && hasFailed(job, pod) ? completionIndex(pod) : undefined;
    return index === undefined || index >= completions ? [] : [{ index, pod }];
  });
  const given = failures.filter(({ pod }) => {
    const { action } = matchFailurePolicy(job, pod);
    return action === "FailIndex" || (action !== "Ignore" && count(pod, failuresAnnotation) >= limit);
  });
  const before = [...parseIndexes(job.status?.failedIndexes)].filter((index) => index < completions);
  const failed = new Set([...before, ...given.map(({ index }) => index)].filter((index) => !completed.has(index)));
  const running = new Set(active.map(completionIndex));
  const last = new Map<number, Pod>();
  for (const { index, pod } of failures) {
    if (failed.has(index) || completed.has(index) || running.has(index)) continue;
    const other = last.get(index);
    if (other === undefined || isLater(pod, other)) last.set(index, pod);
  }
  return { failed, last };
}

/** When a failed pod may be replaced: after 10 s, doubled with each failure of its index. */
export function indexRetryAtMs(pod: Pod, { seenMs }: Backoff): number {
  return (seenMs.get(pod.metadata.uid ?? "") ?? finishedAtMs(pod)) + retryDelayMs(allFailures(pod) + 1);
}

/** The failure count annotations for an index's next pod. */
export function failureAnnotations(job: Job, replaced: Pod | undefined): Readonly<Record<string, string>> {
  if (job.spec?.backoffLimitPerIndex === undefined) return {};
  if (replaced === undefined) return { [failuresAnnotation]: "0" };
  const isIgnored = matchFailurePolicy(job, replaced).action === "Ignore";
  const ignored = count(replaced, ignoredAnnotation) + (isIgnored ? 1 : 0);
  return {
    [failuresAnnotation]: String(count(replaced, failuresAnnotation) + (isIgnored ? 0 : 1)),
    ...(ignored === 0 ? {} : { [ignoredAnnotation]: String(ignored) }),
  };
}

function isLater(a: Pod, b: Pod): boolean {
  return (
    allFailures(a) - allFailures(b) > 0 || (allFailures(a) === allFailures(b) && finishedAtMs(a) >= finishedAtMs(b))
  );
}

function allFailures(pod: Pod): number {
  return count(pod, failuresAnnotation) + count(pod, ignoredAnnotation);
}

/** An invalid annotation counts as zero. */
function count({ metadata }: Pod, annotation: string): number {
  const text = metadata.annotations?.[annotation] ?? "";
  const value = /^\d{1,10}$/.test(text) ? Number(text) : 0;
  return value < 2 ** 31 ? value : 0;
}
