// How the timelines of a location are related: whose each is, and which one succeeds which. It rests on what shippers
// recorded, and on no clock, except between legacy timelines, which have no record.
import type { Meta, Progress, TimelineRecord } from "./headers.ts";
import { recordSearchMax } from "./limits.ts";
import { type ListedFile, timelineKey } from "./names.ts";
import { type Repository, unlessAbsent } from "./repository.ts";
import { filesOf, lastRevisionOf, lastTimeOf, type Timeline } from "./timelines.ts";

/** The header of a meta file or a base, with the file's name. */
export type ListedMeta = Meta & { readonly listed: ListedFile };

export type KnownTimeline = Timeline & {
  /** Undefined if no meta file and no base can be read. */
  readonly newest: ListedMeta | undefined;
  /** Undefined if it has only legacy files. */
  readonly record: TimelineRecord | undefined;
  /** The number of its last meta files that cannot be read. Each may be newer than `record`. */
  readonly unreadableMetas: number;
};

/** Reads the newest meta files of a timeline, and the header of its newest base. Throws only errors of the location. */
export async function readTimeline(repository: Repository, timeline: Timeline): Promise<KnownTimeline> {
  const { metas, bases } = timeline;
  const read = async (files: readonly ListedFile[]): Promise<ListedMeta[]> => {
    const found: ListedMeta[] = [];
    for (const listed of files) {
      const meta = await repository.cachedMeta(listed).catch(unlessAbsent);
      if (meta !== undefined) found.push({ ...meta, listed });
    }
    return found;
  };
  // Names are in the order of revisions, but at one revision only the sequence numbers inside tell the order.
  const lastRevision = lastRevisionOf(metas);
  const lastMetas = metas.filter(({ last }) => last === lastRevision);
  let found = await read([...bases.slice(-1), ...lastMetas]);
  const unreadableMetas = lastMetas.length - found.filter(({ listed }) => listed.kind === "meta").length;
  if (!found.some(({ listed, record }) => listed.kind === "meta" && record !== undefined))
    found = [...(await read(metas.filter(({ last }) => last < lastRevision).slice(-recordSearchMax))), ...found];
  const record = newestMeta(found.filter((meta) => meta.record !== undefined))?.record;
  return { ...timeline, newest: newestMeta(found), record, unreadableMetas };
}

/** `readTimeline` for each, in the same order. */
export async function readTimelines(
  repository: Repository,
  timelines: readonly Timeline[],
): Promise<readonly KnownTimeline[]> {
  const known: KnownTimeline[] = [];
  for (const timeline of timelines) known.push(await readTimeline(repository, timeline));
  return known;
}

/** The one that was written last. */
export function newestMeta(metas: readonly ListedMeta[]): ListedMeta | undefined {
  const order = (a: ListedMeta, b: ListedMeta): number =>
    (a.record && b.record ? a.record.sequence - b.record.sequence : 0) ||
    a.listed.last - b.listed.last ||
    a.listed.timeMs - b.listed.timeMs;
  return metas.reduce<ListedMeta | undefined>((a, b) => (a !== undefined && order(a, b) > 0 ? a : b), undefined);
}

/** The ID of a timeline's store, as a store that is restored from it records it. For a legacy timeline it is the cluster ID. */
export function storeIdOf({ record, store }: KnownTimeline): string {
  return record === undefined || record.storeId === "" ? store : record.storeId;
}

/** A damaged meta file counts, because it may be the only sign that an idle store's timeline was not replaced. */
export function progressOf(timeline: KnownTimeline): Progress {
  const sequence = (timeline.record?.sequence ?? 0) + timeline.unreadableMetas;
  return { revision: lastRevisionOf(filesOf(timeline)), sequence };
}

/**
 * The timelines that `timeline` succeeds, by `timelineKey`. For a legacy one they are presumed: those that ended before it
 * began, in time and in revisions, as after a restore.
 */
export function replacedBy(timeline: KnownTimeline, all: readonly KnownTimeline[]): TimelineRecord["replaces"] {
  if (timeline.record !== undefined) return timeline.record.replaces;
  const files = filesOf(timeline);
  const endedBefore = (other: KnownTimeline): boolean => {
    const endMs = lastTimeOf(filesOf(other));
    const end = lastRevisionOf(filesOf(other));
    return other.timeline < timeline.timeline && files.every(({ timeMs, first }) => timeMs >= endMs && first > end);
  };
  return Object.fromEntries(all.filter(endedBefore).map((other) => [timelineKey(other), progressOf(other)]));
}

/** Whether `replaces` names the timeline, and the timeline has not gone on since. */
export function isReplaced(timeline: KnownTimeline, replaces: TimelineRecord["replaces"]): boolean {
  const then = replaces[timelineKey(timeline)];
  const now = progressOf(timeline);
  return then !== undefined && now.revision <= then.revision && now.sequence <= then.sequence;
}

/** The timelines that no other succeeds. "The latest state" has a meaning only if there is exactly one. */
export function headsOf(all: readonly KnownTimeline[]): readonly KnownTimeline[] {
  const replaced = all.map((timeline) => replacedBy(timeline, all));
  return all.filter((timeline) => !replaced.some((replaces) => isReplaced(timeline, replaces)));
}
