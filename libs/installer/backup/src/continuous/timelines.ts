// What the names at a location say: its timelines, and how far each base reaches. Pure.
import { type ListedFile, type TimelineId, timelineKey } from "./names.ts";

/** Each list is in the order of revisions, then of time. Segments may overlap, since two shippers may write at once. */
export type Timeline = TimelineId & {
  readonly bases: readonly ListedFile[];
  readonly metas: readonly ListedFile[];
  readonly segments: readonly ListedFile[];
};

/** Oldest first. */
export function timelinesOf(files: readonly ListedFile[]): readonly Timeline[] {
  const groups = Map.groupBy(files.toSorted(compareFiles), timelineKey);
  return [...groups.values()]
    .flatMap((own) => own.slice(0, 1).map((id) => timelineOf(id, own)))
    .sort((a, b) => a.timeline - b.timeline || (a.store < b.store ? -1 : 1));
}

/** The timeline `id` among `files`; it may be empty. */
export function timelineOf({ timeline, store }: TimelineId, files: readonly ListedFile[]): Timeline {
  const own = files.filter((file) => file.timeline === timeline && file.store === store).sort(compareFiles);
  return {
    timeline,
    store,
    bases: own.filter(({ kind }) => kind === "base"),
    metas: own.filter(({ kind }) => kind === "meta"),
    segments: own.filter(({ kind }) => kind !== "base" && kind !== "meta"),
  };
}

function compareFiles(a: ListedFile, b: ListedFile): number {
  return a.first - b.first || a.timeMs - b.timeMs || (a.file < b.file ? -1 : 1);
}

export function filesOf({ bases, metas, segments }: Timeline): readonly ListedFile[] {
  return [...bases, ...metas, ...segments];
}

export function lastRevisionOf(files: readonly ListedFile[]): number {
  return files.reduce((highest, { last }) => Math.max(highest, last), 0);
}

export function lastTimeOf(files: readonly ListedFile[]): number {
  return files.reduce((latest, { timeMs }) => Math.max(latest, timeMs), 0);
}

/** Of each shipper that wrote some of `files`, the one with its highest revision. The highest comes first. */
export function lastOfEachWriter(files: readonly ListedFile[]): readonly ListedFile[] {
  const ascending = files.toSorted((a, b) => a.last - b.last || a.timeMs - b.timeMs);
  const byWriter = new Map(ascending.map((file) => [file.writer, file]));
  return [...byWriter.values()].sort((a, b) => b.last - a.last || b.timeMs - a.timeMs);
}

/** The files of one shipper, and those of the others up to where it began. Without `shipper`, all. */
export function sideOf(timeline: Timeline, shipper: string | undefined): Timeline {
  if (shipper === undefined) return timeline;
  const isOwn = ({ writer }: ListedFile): boolean => writer.slice(1) === shipper;
  const files = filesOf(timeline);
  const start = (timeline.segments.find(isOwn)?.first ?? Infinity) - 1;
  const end = lastRevisionOf(files.filter(isOwn));
  return timelineOf(
    timeline,
    files.filter((file) => isOwn(file) || file.last <= Math.min(start, end)),
  );
}

/** What `--timeline` takes: the number, or with the store's cluster ID where two timelines have that number. */
export function timelineLabel(id: TimelineId, all: readonly TimelineId[]): string {
  return all.filter((other) => other.timeline === id.timeline).length > 1 ? timelineKey(id) : String(id.timeline);
}

/** Files that carry the number of a timeline, but another store's ID, and have no base of their own. */
export function isStray(timeline: Timeline, all: readonly Timeline[]): boolean {
  const hasBase = ({ bases }: Timeline): boolean => bases.length > 0;
  return !hasBase(timeline) && all.some((other) => other.timeline === timeline.timeline && hasBase(other));
}

/** The last revision that the segments lead to from `revision` without a hole. */
export function reachFrom(revision: number, segments: readonly ListedFile[]): number {
  return segments.reduce((reach, { first, last }) => (first <= reach + 1 ? Math.max(reach, last) : reach), revision);
}

/** The last revision that a restore from the newest base can reach; undefined without a base. */
export function reachOf({ bases, segments }: Timeline): number | undefined {
  const base = bases.at(-1);
  return base === undefined ? undefined : reachFrom(base.last, segments);
}

/** The revisions that a restore can reach: each range from its oldest base on. */
export function restorableRanges({
  bases,
  segments,
}: Timeline): readonly { readonly base: ListedFile; readonly last: number }[] {
  const ranges: { base: ListedFile; last: number }[] = [];
  for (const base of bases)
    if (base.last > (ranges.at(-1)?.last ?? 0)) ranges.push({ base, last: reachFrom(base.last, segments) });
  return ranges;
}

/** The segments that hold `revision`, the one that reaches furthest first. */
export function segmentsWith(revision: number, segments: readonly ListedFile[]): readonly ListedFile[] {
  return segments.filter(({ first, last }) => first <= revision && revision <= last).sort((a, b) => b.last - a.last);
}
