// Decides which files retention removes. Times come from the wall clocks of several machines, and a removal is for good, so
// age alone is not enough: a location keeps as many bases as `keepMs` has days, and gives up only one more per day of uptime.
import { baseEveryMs } from "./limits.ts";
import type { ListedFile } from "./names.ts";
import { filesOf, lastTimeOf, type Timeline } from "./timelines.ts";

export type RetentionPolicy = {
  readonly nowMs: number;
  readonly keepMs: number;
  /** A day of monotonic time has passed since this was last set. It lets a store with few bases lose its old ones. */
  readonly isDayOver: boolean;
};

/**
 * The files that no restore within `keepMs` needs. `timelines` ends with the current one, whose newest base must reach its
 * end. Each timeline's bases come first: if the removal is interrupted, no base is left without its segments.
 */
export function expiredFiles(timelines: readonly Timeline[], policy: RetentionPolicy): readonly ListedFile[] {
  const cutoffMs = policy.nowMs - policy.keepMs;
  const bases = timelines.flatMap((timeline) => timeline.bases);
  const young = bases.findIndex(({ timeMs }) => timeMs > cutoffMs);
  const surplus = Math.max(0, bases.length - 1 - Math.ceil(policy.keepMs / baseEveryMs)) + (policy.isDayOver ? 1 : 0);
  const oldest = bases[Math.min(surplus, (young < 0 ? bases.length : young) - 1)];
  if (oldest === undefined) return [];
  const index = timelines.findIndex((timeline) => timeline.bases.includes(oldest));
  const superseded = timelines.slice(0, index).map(filesOf);
  return [
    ...superseded.filter((files) => lastTimeOf(files) < cutoffMs).flat(),
    ...timelines.slice(index, index + 1).flatMap((timeline) => filesBefore(oldest, timeline)),
  ];
}

function filesBefore(base: ListedFile, { bases, metas, segments }: Timeline): readonly ListedFile[] {
  return [
    ...bases.slice(0, bases.indexOf(base)),
    ...metas.filter(({ last, timeMs }) => last <= base.last && timeMs <= base.timeMs).slice(0, -1),
    ...segments.filter(({ last }) => last <= base.last),
  ];
}
