// Decides whether a Job has succeeded or failed, checking the criteria in upstream's order.
import { parseTime, type Job, type Pod } from "@keelson/api";
import type { Facts } from "./facts.ts";
import { matchFailurePolicy } from "./failure-policy.ts";
import { successMessage } from "./success-policy.ts";

const defaultBackoffLimit = 6;

export type Verdict = { readonly kind: "Complete" | "Failed"; readonly reason: string; readonly message: string };

/** Undefined while the Job runs. */
export function verdictOf(facts: Facts): Verdict | undefined {
  const { job, pods, tally, succeeded, active, context } = facts;
  const announced = job.status?.conditions?.find(
    (condition) => condition.type === "FailureTarget" || condition.type === "SuccessCriteriaMet",
  );
  if (announced?.status === "True")
    return {
      kind: announced.type === "FailureTarget" ? "Failed" : "Complete",
      reason: announced.reason ?? "",
      message: announced.message ?? "",
    };
  for (const pod of pods) {
    const judgement = pod.status?.phase === "Failed" ? matchFailurePolicy(job, pod) : undefined;
    if (judgement?.action === "FailJob")
      return { kind: "Failed", reason: "PodFailurePolicy", message: judgement.message };
  }
  const limit = job.spec?.backoffLimit ?? defaultBackoffLimit;
  const inPlace =
    job.spec?.template.spec?.restartPolicy === "OnFailure" ? active.reduce((sum, pod) => sum + allRestarts(pod), 0) : 0;
  if (tally.totalFailed > limit || (inPlace > 0 && inPlace >= limit)) {
    return { kind: "Failed", reason: "BackoffLimitExceeded", message: "Job has reached the specified backoff limit" };
  }
  const deadline = deadlineMs(job);
  if (deadline !== undefined && context.nowMs >= deadline)
    return { kind: "Failed", reason: "DeadlineExceeded", message: "Job was active longer than specified deadline" };
  const { completions, maxFailedIndexes = Number.POSITIVE_INFINITY } = job.spec ?? {};
  const given = facts.failures?.failed.size ?? 0;
  if (given > maxFailedIndexes) {
    const message = "Job has exceeded the specified maximal number of failed indexes";
    return { kind: "Failed", reason: "MaxFailedIndexesExceeded", message };
  }
  if (given > 0 && given + succeeded >= (completions ?? 0))
    return { kind: "Failed", reason: "FailedIndexes", message: "Job has failed indexes" };
  const success = successMessage(job, facts.completed);
  if (success !== undefined) return { kind: "Complete", reason: "SuccessPolicy", message: success };
  const done = completions === undefined ? tally.totalSucceeded > 0 && active.length === 0 : succeeded >= completions;
  return done
    ? { kind: "Complete", reason: "CompletionsReached", message: "Reached expected number of succeeded pods" }
    : undefined;
}

function allRestarts({ status }: Pod): number {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return containers.reduce((sum, { restartCount }) => sum + restartCount, 0);
}

export function deadlineMs(job: Job): number | undefined {
  const started = parseTime(job.status?.startTime);
  const seconds = job.spec?.activeDeadlineSeconds;
  return started === undefined || seconds === undefined || job.spec?.suspend === true
    ? undefined
    : started + Number(seconds) * 1000;
}
