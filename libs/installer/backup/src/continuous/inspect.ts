// What a location can restore: by the names of its files, or after reading every byte of them.
import { isStray, selectTimelines, timelineLabel } from "./choose-revision.ts";
import { strayFile } from "./fetch-point.ts";
import type { ListedFile } from "./names.ts";
import { decodePart } from "./parts.ts";
import type { Repository } from "./repository.ts";
import { TimelineReader, withoutRemedy } from "./timeline-reader.ts";
import { filesOf, lastRevisionOf, lastTimeOf, restorableRanges, type Timeline, timelinesOf } from "./timelines.ts";

export type Point = { readonly revision: number; readonly time: string };

export type TimelineSummary = {
  /** What `--timeline` takes. */
  readonly timeline: string;
  readonly store: string;
  /** Every revision in these can be restored. */
  readonly ranges: readonly { readonly from: Point; readonly to: Point }[];
};

export type VerifiedTimeline = TimelineSummary & {
  /** Revisions by name. */
  readonly tags: Readonly<Record<string, number>>;
  /** Revisions that the shipper could not copy, and said so. */
  readonly gaps: readonly string[];
};

export type Verification = {
  readonly files: number;
  readonly timelines: readonly VerifiedTimeline[];
  /** Each names a missing, truncated, damaged or foreign file. */
  readonly problems: readonly string[];
};

export function summarize(files: readonly ListedFile[]): readonly TimelineSummary[] {
  const all = timelinesOf(files);
  return all.map((timeline) => summaryOf(timeline, all));
}

/** `files` is the listing. Throws only errors of the location. */
export async function verifyFiles(
  repository: Repository,
  files: readonly ListedFile[],
  label: string | undefined,
): Promise<Verification> {
  const all = timelinesOf(files);
  const timelines: VerifiedTimeline[] = [];
  const problems: string[] = [];
  const read = new Set<string>();
  for (const timeline of selectTimelines(all, label)) {
    if (isStray(timeline, all)) {
      problems.push(...filesOf(timeline).map((file) => withoutRemedy(strayFile(repository, file))));
      continue;
    }
    const reader = new TimelineReader(repository, timeline);
    const end = lastRevisionOf(filesOf(timeline));
    const { tags, missingMetas } = await readAll(reader, end, read);
    const holes = await holesOf(reader, end);
    problems.push(
      ...[...reader.problems.values()].map(withoutRemedy),
      ...missingMetas.map((file) => `${repository.storage.locate(file)} is missing`),
      ...(reader.timeline.bases.length > 0
        ? []
        : [`timeline ${timelineLabel(timeline, all)} has no usable base snapshot`]),
      ...holes.filter(({ isGap }) => !isGap).map(({ text }) => text),
    );
    const verified = { ...reader.timeline, segments: reader.timeline.segments.filter(({ file }) => read.has(file)) };
    const gaps = holes.filter(({ isGap }) => isGap).map(({ text }) => text);
    timelines.push({ ...summaryOf(verified, all), tags, gaps });
  }
  return { files: read.size, timelines, problems };
}

function summaryOf(timeline: Timeline, all: readonly Timeline[]): TimelineSummary {
  const point = (revision: number, timeMs: number): Point => ({ revision, time: new Date(timeMs).toISOString() });
  const ranges = restorableRanges(timeline).map(({ base, last }) => ({
    from: point(base.last, base.timeMs),
    to: point(last, lastTimeOf([base, ...filesOf(timeline).filter((file) => file.last === last)])),
  }));
  return { timeline: timelineLabel(timeline, all), store: timeline.store, ranges };
}

/** Files that are merged meanwhile are read in their new form; those that begin after `end` are left out. */
async function readAll(
  reader: TimelineReader,
  end: number,
  read: Set<string>,
): Promise<{ readonly tags: VerifiedTimeline["tags"]; readonly missingMetas: readonly string[] }> {
  const { repository } = reader;
  const namedMetas = new Set<string>();
  let tags: VerifiedTimeline["tags"] = {};
  const check = async (listed: ListedFile): Promise<void> => {
    if (listed.kind === "base") await repository.readBase(listed);
    else if (listed.kind === "meta") ({ tags } = await repository.readMeta(listed));
    else {
      const { parts, meta } = await repository.readSegment(listed);
      for (const part of parts) decodePart(part, listed, repository.locate(listed));
      namedMetas.add(meta);
    }
    read.add(listed.file);
  };
  for (;;) {
    const { metas, bases, segments } = reader.timeline;
    const next = [...metas, ...bases, ...segments].find(({ file, first }) => first <= end && !read.has(file));
    if (next === undefined) break;
    await reader.attempt(next, check);
  }
  // Retention removes meta files that are older than the one that the oldest base needs.
  const oldest = reader.timeline.metas[0]?.file ?? "";
  const missingMetas = [...namedMetas].filter((file) => file > oldest && !read.has(file) && !reader.problems.has(file));
  return { tags, missingMetas };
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
