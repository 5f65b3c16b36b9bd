// What the Job controller knows about one Job when it plans.
import type { Job, PlanContext, Pod } from "@keelson/api";
import type { IndexFailures } from "./per-index.ts";
import type { Backoff } from "./retry.ts";
import type { Tally } from "./tally.ts";

export type Facts = {
  readonly job: Job;
  readonly pods: readonly Pod[];
  readonly active: readonly Pod[];
  readonly tally: Tally;
  /** Indexes completed so far, of an Indexed job. */
  readonly completed: ReadonlySet<number>;
  /** Set if the Job has backoffLimitPerIndex. */
  readonly failures: IndexFailures | undefined;
  readonly succeeded: number;
  readonly backoff: Backoff;
  readonly context: PlanContext;
};
