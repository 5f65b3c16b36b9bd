// Finds the revision that was current at a time, in one timeline. The times in a backup are those of the shippers' wall
// clocks. Each recorded jump of a clock begins a new period, within which times ascend.
import type { ClockJump } from "./headers.ts";
import { baseEveryMs, clockJumpMs, endToleranceMs } from "./limits.ts";
import type { ListedFile } from "./names.ts";
import { decodePart } from "./parts.ts";
import { cannotRestore, type TimelineReader } from "./timeline-reader.ts";
import { filesOf, lastRevisionOf, lastTimeOf } from "./timelines.ts";

export type Placement = {
  /** What the time may mean, in ascending order. It is empty if the time is outside the timeline. */
  readonly revisions: readonly number[];
  /** Why the time has no certain meaning. Without it there is at most one revision. */
  readonly doubt?: string | undefined;
  /** The clock showed the time before a jump, at a moment that the timeline lacks. So no other timeline's answer is certain. */
  readonly hasExpiredMeaning?: boolean;
};

export type Clocks = {
  /** The jumps in this timeline, and in those after it. */
  readonly own: readonly ClockJump[];
  readonly later: readonly ClockJump[];
  /** The meta file or base that was written last. */
  readonly newest: ListedFile | undefined;
  /** The shipper's `--keep`. */
  readonly keepMs: number;
};

/** The store was at revision `first` when the clock showed `fromMs`, and at `last` when it showed `toMs`. */
type Period = {
  readonly first: number;
  readonly last: number;
  readonly fromMs: number;
  readonly toMs: number;
  readonly endsWithJump: boolean;
  /** The sum of all later jumps: what the clock of this period lacks to the newest one. */
  readonly offsetMs: number;
};

/** Throws AppError `backup.*` if the time falls into a hole. */
export async function placeTime(reader: TimelineReader, timeMs: number, clocks: Clocks): Promise<Placement> {
  const periods = periodsOf(filesOf(reader.timeline), clocks);
  const has = (period: Period, ms: number): boolean => period.fromMs <= ms && ms <= period.toMs;
  const shown: Placement[] = [];
  const corrected: Placement[] = [];
  for (const period of periods) {
    if (has(period, timeMs)) shown.push(await placeIn(reader, period, timeMs));
    // Nothing tells whether the clock was wrong before a jump or after it, so the time may mean either.
    if (isOff(period) && has(period, timeMs - period.offsetMs))
      corrected.push(await placeIn(reader, period, timeMs - period.offsetMs));
  }
  const revisions = [...new Set([...shown, ...corrected].flatMap((placed) => placed.revisions))].sort((a, b) => a - b);
  const isByOneClock = shown.length + corrected.length === 1 && periods.some((p) => has(p, timeMs) && !isOff(p));
  const doReadingsAgree = shown.length + corrected.length > 1 && revisions.length === 1;
  const jump = [...clocks.own, ...clocks.later].at(-1);
  const isExpired = hasExpiredMeaning(timeMs, periods, clocks);
  if (jump === undefined || ((isByOneClock || doReadingsAgree) && !isExpired))
    return { revisions, doubt: shown.find(({ doubt }) => doubt !== undefined)?.doubt };
  const [from, to] = [jump.fromMs, jump.toMs].map((ms) => new Date(ms).toISOString());
  return { revisions, doubt: `the clock jumped from ${from} to ${to}`, hasExpiredMeaning: isExpired };
}

/**
 * Whether a clock showed the time before a jump, in a part of the timeline that retention may have removed. The start of the
 * first period is not recorded, so that period is taken to reach as far back as the backup could at its jump.
 */
function hasExpiredMeaning(timeMs: number, kept: readonly Period[], { own, keepMs }: Clocks): boolean {
  return own.some(({ fromMs: endMs }, i) => {
    const startMs = own[i - 1]?.toMs ?? endMs - keepMs - baseEveryMs;
    const keptFromMs = kept.find((period) => period.endsWithJump && period.toMs === endMs)?.fromMs ?? Infinity;
    return startMs <= timeMs && timeMs <= endMs && timeMs < keptFromMs;
  });
}

/** Whether the clock of a period disagrees with the newest. */
function isOff({ offsetMs }: Period): boolean {
  return Math.abs(offsetMs) > clockJumpMs;
}

function periodsOf(files: readonly ListedFile[], { own, later, newest }: Clocks): readonly Period[] {
  const end = lastRevisionOf(files);
  const sumOf = (jumps: readonly ClockJump[]): number => jumps.reduce((sum, jump) => sum + jump.toMs - jump.fromMs, 0);
  const oldest = files.reduce((lowest, { first }) => Math.min(lowest, first), Infinity);
  const periods = [...own, undefined].map((ending, i): Period => {
    const opening = own[i - 1];
    const first = opening?.revision ?? 0;
    const last = Math.min(end, ending?.revision ?? end);
    const endsWithJump = ending !== undefined;
    const inside = files.filter((file) => isNamedIn({ first, last, endsWithJump }, file));
    const endMs = Math.max(lastTimeOf(inside), newest?.last === first ? newest.timeMs : 0, opening?.toMs ?? 0);
    const startMs = inside.reduce((lowest, { timeMs }) => Math.min(lowest, timeMs), Infinity);
    const offsetMs = sumOf([...own.slice(i), ...later]);
    return {
      first,
      last,
      endsWithJump,
      fromMs: opening?.toMs ?? startMs,
      toMs: ending?.fromMs ?? endMs + endToleranceMs,
      offsetMs,
    };
  });
  // Retention removes the files of a period, but not the record of its jump.
  return periods.filter(({ first, last }) => last >= oldest && first <= last);
}

/** The last revision that was made by `timeMs`. */
async function placeIn(reader: TimelineReader, period: Period, timeMs: number): Promise<Placement> {
  const files = filesOf(reader.timeline).filter((file) => isNamedIn(period, file));
  const start = Math.max(period.first, lastRevisionOf(files.filter((file) => file.timeMs <= timeMs)));
  if (start === 0) return { revisions: [] };
  const placement = await scanFrom(reader, { start, last: period.last }, timeMs);
  // Legacy files record no jumps, nor does a shipper notice one between its own clock and another's.
  const later = files.find((file) => isSegment(file) && file.last <= start && file.timeMs > timeMs + clockJumpMs);
  if (later === undefined) return placement;
  const doubt = `the clock went back after revision ${later.last}, which has the time ${new Date(later.timeMs).toISOString()}`;
  return { revisions: [later.first - 1, ...placement.revisions], doubt };
}

/** A meta file or base at the revision of a jump may have been named by the clock before or after it. */
function isNamedIn(
  { first, last, endsWithJump }: Pick<Period, "first" | "last" | "endsWithJump">,
  file: ListedFile,
): boolean {
  return file.last > first && (file.last < last || (file.last === last && (isSegment(file) || !endsWithJump)));
}

function isSegment({ kind }: ListedFile): boolean {
  return kind !== "meta" && kind !== "base";
}

/** Reads the times of the revisions after `start`. */
async function scanFrom(
  reader: TimelineReader,
  { start, last }: { readonly start: number; readonly last: number },
  timeMs: number,
): Promise<Placement> {
  let revision = start;
  while (revision < last) {
    const segment = await reader.segmentWith(revision + 1);
    if (segment === undefined) {
      const { text } = await reader.describeHole(revision, reader.endOfHole(revision, last));
      throw cannotRestore(reader, `the state at ${new Date(timeMs).toISOString()} is unknown, since ${text}`, revision);
    }
    const { listed, parts, proof } = segment;
    for (const part of parts.filter((unread) => unread.last > revision)) {
      const decoded = decodePart(part, listed, reader.repository.locate(listed));
      for (const next of decoded.filter((one) => one.revision > revision && one.revision <= last)) {
        if (next.timeMs <= timeMs) {
          revision = next.revision;
          continue;
        }
        const madeAfterMs = proof?.madeAfterMs[next.revision] ?? Infinity;
        if (madeAfterMs >= timeMs) return { revisions: [revision] };
        const seenTogether = decoded.findLast((one) => one.timeMs === next.timeMs) ?? next;
        const [from, to] = [madeAfterMs, next.timeMs].map((ms) => new Date(ms).toISOString());
        const doubt = `the backup did not see the store between ${from} and ${to}, when it went on from revision ${revision}`;
        return { revisions: [revision, seenTogether.revision], doubt };
      }
    }
  }
  return { revisions: [revision] };
}
