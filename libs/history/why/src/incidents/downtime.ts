// How long a workload lacked the pods that it had on a failed machine, from the history of its status. Pure.

/** A workload's replicas after one of its changes. */
export type ReplicaSample = { readonly atMs: number; readonly ready: number; readonly wanted: number };

/** The failure of the machines that a workload had pods on. */
export type Failure = {
  readonly startMs: number;
  /** Undefined while it lasts. */
  readonly endMs: number | undefined;
  /** The workload's ready pods just before, on those machines and in all. */
  readonly lostPods: number;
  readonly readyPods: number;
};

/** The times are absent while the state lasts. */
export type Downtime = {
  /** False if its status never showed the loss. It then ended with the failure, and the pods may have served meanwhile. */
  readonly isConfirmed: boolean;
  /** When it had a ready pod again. It is the failure's start for one that never lost all. */
  readonly servingMs?: number;
  /** When it had all its pods again. */
  readonly wholeMs?: number;
};

/**
 * A status lags behind a failure: it counts the pods of a dead machine as ready until their node is known to be lost. So the
 * downtime begins with the failure, and only its end is taken from the samples. `lateMs` is how long after the failure's end a
 * drop still counts.
 */
export function downtimeOf(failure: Failure, samples: readonly ReplicaSample[], lateMs: number): Downtime {
  const { startMs, endMs, lostPods, readyPods } = failure;
  const hasLostAll = lostPods >= readyPods;
  const isShort = ({ ready, wanted }: ReplicaSample): boolean => ready < Math.min(readyPods, wanted);
  const drop = samples.findIndex((sample) => isShort(sample) && sample.atMs <= (endMs ?? Infinity) + lateMs);
  if (drop < 0) return withTimes(false, hasLostAll ? endMs : startMs, endMs);
  const later = samples.slice(drop);
  const whole = later.find((sample) => !isShort(sample));
  const untilWhole = whole === undefined ? later : later.slice(0, later.indexOf(whole) + 1);
  const lastEmpty = untilWhole.findLastIndex(({ ready, wanted }) => ready === 0 && wanted > 0);
  if (!hasLostAll && lastEmpty < 0) return withTimes(true, startMs, whole?.atMs);
  return withTimes(true, lastEmpty < 0 ? whole?.atMs : untilWhole[lastEmpty + 1]?.atMs, whole?.atMs);
}

function withTimes(isConfirmed: boolean, servingMs: number | undefined, wholeMs: number | undefined): Downtime {
  return { isConfirmed, ...(servingMs !== undefined && { servingMs }), ...(wholeMs !== undefined && { wholeMs }) };
}
