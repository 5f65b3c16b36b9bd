// What a location can restore: by the names of its files, or after reading every byte of them and restoring each range.
import { AppError } from "@keelson/base";
import { selectTimelines } from "./choose-revision.ts";
import { strayFile } from "./fetch-point.ts";
import { readTimeline } from "./lineage.ts";
import { type ListedFile, parseFileName } from "./names.ts";
import { decodePart } from "./parts.ts";
import type { Repository } from "./repository.ts";
import { TimelineReader, withoutRemedy } from "./timeline-reader.ts";
import {
  filesOf,
  isStray,
  lastRevisionOf,
  lastTimeOf,
  reachFrom,
  restorableRanges,
  type Timeline,
  timelineLabel,
  timelineOf,
  timelinesOf,
} from "./timelines.ts";

export type Point = { readonly revision: number; readonly time: string };

export type TimelineSummary = {
  /** What `--timeline` takes. */
  readonly timeline: string;
  readonly store: string;
  /** Every revision in these can be restored. */
  readonly ranges: readonly { readonly from: Point; readonly to: Point }[];
};

export type VerifiedTimeline = TimelineSummary & {
  /** Revisions by name. Only tags that can be restored are here. */
  readonly tags: Readonly<Record<string, number>>;
  /** Revisions that the shipper could not copy, and said so. */
  readonly gaps: readonly string[];
};

export type Verification = {
  readonly files: number;
  readonly timelines: readonly VerifiedTimeline[];
  /** Each names a missing, truncated, damaged or foreign file, or revisions whose restore failed. */
  readonly problems: readonly string[];
};

/**
 * Restores one revision of the timeline with that label, or throws an AppError that says why it cannot. `files` is the listing
 * to restore from. It includes the files that a running backup wrote during the verification, which may hold that revision.
 */
export type TryRestore = (timeline: string, revision: number, files: readonly ListedFile[]) => Promise<void>;

/** Revisions that restores reach from one base with the same files, so that a restore of the last proves them all. */
type Span = { readonly first: number; readonly last: number };

export function summarize(files: readonly ListedFile[]): readonly TimelineSummary[] {
  const all = timelinesOf(files);
  return all.map((timeline) => {
    const spans = restorableRanges(timeline).map(({ base, last }) => ({ first: base.last, last }));
    return summaryOf(timeline, spans, timelineLabel(timeline, all));
  });
}

/**
 * `files` is the listing. With `tryRestore`, a range is offered only as far as restores of it have worked. Throws only errors
 * of the location.
 */
export async function verifyFiles(
  repository: Repository,
  files: readonly ListedFile[],
  label: string | undefined,
  tryRestore?: TryRestore,
): Promise<Verification> {
  const all = timelinesOf(files);
  const shipper = label?.toLowerCase().split("/")[1];
  const timelines: VerifiedTimeline[] = [];
  const problems: string[] = [];
  const read = new Set<string>();
  for (const timeline of selectTimelines(all, label)) {
    if (isStray(timeline, all)) {
      problems.push(...filesOf(timeline).map((file) => withoutRemedy(strayFile(repository, file))));
      continue;
    }
    const name = timelineLabel(timeline, all) + (shipper === undefined ? "" : `/${shipper}`);
    const reader = new TimelineReader(repository, timeline, shipper);
    const end = lastRevisionOf(filesOf(reader.timeline));
    const missingMetas = await readAll(reader, end, read);
    const holes = await holesOf(reader, end);
    problems.push(
      ...[...reader.problems.values()].map(withoutRemedy),
      ...missingMetas.map((listed) => `${repository.locate(listed)} is missing`),
      ...(reader.timeline.bases.length > 0 ? [] : [`timeline ${name} has no usable base snapshot`]),
      ...holes.filter(({ isGap }) => !isGap).map(({ text }) => text),
    );
    const verified = { ...reader.timeline, segments: reader.timeline.segments.filter(({ file }) => read.has(file)) };
    const lostMetas = [...missingMetas, ...timeline.metas.filter(({ file }) => reader.problems.has(file))];
    const known = [...new Map([...files, ...filesOf(verified)].map((listed) => [listed.file, listed])).values()];
    const proved: Span[] = [];
    for (const span of spansOf(verified, lostMetas)) {
      // A later segment may show that a lost meta file held nothing new, which a restore to an earlier revision cannot know.
      const revisions = new Set(lostMetas.length > 0 ? [span.last, span.first] : [span.last]);
      const failure = await firstFailure(revisions, async (revision) => tryRestore?.(name, revision, known));
      if (failure === undefined) proved.push(span);
      else if (!(await hasExpired(repository, verified, span)))
        problems.push(`the restore of revision ${failure.revision} of timeline ${name} failed: ${failure.reason}`);
    }
    const { newest } = await readTimeline(repository, verified);
    const gaps = holes.filter(({ isGap }) => isGap).map(({ text }) => text);
    timelines.push({ ...summaryOf(verified, joined(proved), name), tags: newest?.tags ?? {}, gaps });
  }
  return { files: read.size, timelines: timelines.map((one) => withRestorableTags(one, timelines)), problems };
}

async function firstFailure(
  revisions: Iterable<number>,
  restore: (revision: number) => Promise<void>,
): Promise<{ readonly revision: number; readonly reason: string } | undefined> {
  for (const revision of revisions) {
    try {
      await restore(revision);
    } catch (error) {
      if (error instanceof AppError) return { revision, reason: error.message };
      throw error;
    }
  }
  return undefined;
}

/** Whether the timeline now begins after the span, because retention removed its base during the verification. */
async function hasExpired(repository: Repository, timeline: Timeline, { last }: Span): Promise<boolean> {
  const [oldest] = timelineOf(timeline, await repository.list()).bases;
  return oldest !== undefined && oldest.last > last;
}

/**
 * A span ends before the next base. It also ends where a meta file was lost or takes its place again, since a restore to a
 * later revision does not need the lost one.
 */
function spansOf({ bases, metas, segments }: Timeline, lostMetas: readonly ListedFile[]): readonly Span[] {
  const starts = [...new Set(bases.map(({ last }) => last))];
  const cuts = lostMetas.flatMap((lost) => [
    lost.last,
    lost.last + 1,
    metas.find(({ last }) => last > lost.last)?.last ?? Infinity,
  ]);
  return starts.flatMap((start, i) => {
    const end = Math.min(reachFrom(start, segments), (starts[i + 1] ?? Infinity) - 1);
    const firsts = [start, ...new Set(cuts.filter((cut) => cut > start && cut <= end))].sort((a, b) => a - b);
    return firsts.map((first, j) => ({ first, last: (firsts[j + 1] ?? end + 1) - 1 }));
  });
}

function joined(spans: readonly Span[]): readonly Span[] {
  const ranges: Span[] = [];
  for (const span of spans) {
    const previous = ranges.at(-1);
    if (previous?.last === span.first - 1) ranges[ranges.length - 1] = { first: previous.first, last: span.last };
    else ranges.push(span);
  }
  return ranges;
}

/** A tag outlives retention, and after a restore its revision is in an earlier timeline. */
function withRestorableTags(timeline: VerifiedTimeline, all: readonly VerifiedTimeline[]): VerifiedTimeline {
  const isOffered = (revision: number): boolean =>
    all.some(({ ranges }) => ranges.some(({ from, to }) => from.revision <= revision && revision <= to.revision));
  const tags = Object.entries(timeline.tags).filter(([, revision]) => isOffered(revision));
  return { ...timeline, tags: Object.fromEntries(tags) };
}

/** Where no file ends at a range's first or last revision, the time is that of the nearest one inside the range. */
function summaryOf(timeline: Timeline, spans: readonly Span[], label: string): TimelineSummary {
  const point = (revision: number, timeMs: number): Point => ({ revision, time: new Date(timeMs).toISOString() });
  const ranges = spans.map(({ first, last }) => {
    const inside = filesOf(timeline).filter((file) => file.last >= first && file.last <= last);
    const earliest = inside.reduce((a, b) => (b.last < a.last ? b : a), inside[0] ?? (timeline.bases[0] as ListedFile));
    const end = lastRevisionOf(inside);
    const endMs = lastTimeOf([earliest, ...inside.filter((file) => file.last === end)]);
    return { from: point(first, earliest.timeMs), to: point(last, endMs) };
  });
  return { timeline: label, store: timeline.store, ranges };
}

/**
 * Files that are merged meanwhile are read in their new form; those that begin after `end` are left out. Resolves with the
 * meta files that segments name, but that are not there.
 */
async function readAll(reader: TimelineReader, end: number, read: Set<string>): Promise<readonly ListedFile[]> {
  const { repository } = reader;
  const namedMetas = new Set<string>();
  const check = async (listed: ListedFile): Promise<void> => {
    if (listed.kind === "base") await repository.readBase(listed);
    else if (listed.kind === "meta") await repository.readMeta(listed);
    else {
      const { parts, meta, proof } = await repository.readSegment(listed);
      for (const part of parts) decodePart(part, listed, repository.locate(listed));
      for (const file of [meta, ...Object.keys(proof?.metas ?? {})]) namedMetas.add(file);
    }
    read.add(listed.file);
  };
  for (;;) {
    const { metas, bases, segments } = reader.timeline;
    const next = [...metas, ...bases, ...segments].find(({ file, first }) => first <= end && !read.has(file));
    if (next === undefined) break;
    await reader.attempt(next, check);
  }
  // Retention, or a rule of the bucket, removes the meta files from before the oldest base.
  const [oldest] = reader.timeline.bases;
  const isNeeded = ({ last, timeMs }: ListedFile): boolean =>
    oldest !== undefined && (last > oldest.last || (last === oldest.last && timeMs > oldest.timeMs));
  return [...namedMetas]
    .filter((file) => !read.has(file) && !reader.problems.has(file))
    .flatMap((file) => parseFileName(file) ?? [])
    .filter(isNeeded);
}

async function holesOf(reader: TimelineReader, end: number): Promise<readonly { text: string; isGap: boolean }[]> {
  const holes = [];
  const ranges = restorableRanges(reader.timeline);
  for (const [i, { last }] of ranges.entries()) {
    const next = ranges[i + 1]?.base.last ?? end;
    if (last < next) holes.push(await reader.describeHole(last, reader.endOfHole(last, next)));
  }
  return holes;
}
