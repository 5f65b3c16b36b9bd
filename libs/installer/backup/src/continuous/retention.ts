// Decides which files retention removes. A removal is for good, and file times come from wall clocks that may be wrong, so
// age alone is not enough. A base that looks expired is removed only if there are more bases than daily ones would
// need to cover `keepMs`. Beyond that, one such base may go for each day that the shipper has been running.
import type { ClockJump } from "./headers.ts";
import { baseEveryMs } from "./limits.ts";
import type { KnownTimeline } from "./lineage.ts";
import type { ListedFile } from "./names.ts";
import { filesOf, lastTimeOf, type Timeline } from "./timelines.ts";

export type RetentionPolicy = {
  readonly nowMs: number;
  readonly keepMs: number;
  /** A day of monotonic time has passed since this was last set. It lets a store with few bases lose its old ones. */
  readonly isDayOver: boolean;
};

/** The time by which retention judges age: the wall clock, less its jumps ahead within the last `keepMs`. */
export function retentionTimeMs(wallMs: number, jumps: readonly ClockJump[], keepMs: number): number {
  return jumps.reduceRight((nowMs, { fromMs, toMs }) => {
    const isRecent = toMs <= nowMs && nowMs < toMs + keepMs;
    return isRecent && fromMs < toMs ? nowMs - (toMs - fromMs) : nowMs;
  }, wallMs);
}

/**
 * The files of a timeline that no restore within `keepMs` needs. Its newest base must reach its end. Bases come first: if the
 * removal is interrupted, no base is left without its segments.
 */
export function expiredFiles({ bases, metas, segments }: Timeline, policy: RetentionPolicy): readonly ListedFile[] {
  const cutoffMs = policy.nowMs - policy.keepMs;
  const young = bases.findIndex(({ timeMs }) => timeMs > cutoffMs);
  const surplus = Math.max(0, bases.length - 1 - Math.ceil(policy.keepMs / baseEveryMs)) + (policy.isDayOver ? 1 : 0);
  const oldest = bases[Math.min(surplus, (young < 0 ? bases.length : young) - 1)];
  if (oldest === undefined) return [];
  return [
    ...bases.slice(0, bases.indexOf(oldest)),
    ...metas.filter(({ last, timeMs }) => last <= oldest.last && timeMs <= oldest.timeMs).slice(0, -1),
    ...segments.filter(({ last }) => last <= oldest.last),
  ];
}

/** The files of those timelines that ended longer ago than `keepMs`, and than their own shipper would have kept them. */
export function expiredTimelines(
  timelines: readonly KnownTimeline[],
  { nowMs, keepMs }: Omit<RetentionPolicy, "isDayOver">,
): readonly ListedFile[] {
  const hasExpired = (timeline: KnownTimeline): boolean =>
    lastTimeOf(filesOf(timeline)) < nowMs - Math.max(keepMs, timeline.record?.keepMs ?? 0);
  return timelines.filter(hasExpired).flatMap(filesOf);
}
