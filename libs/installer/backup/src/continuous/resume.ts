// Finds where a shipper goes on, from the location's files and the store's log alone.
import { AppError } from "@keelson/base";
import type { storepb } from "@keelson/wire";
import { restoreBump } from "./limits.ts";
import { type ListedFile, storeTag, type TimelineId } from "./names.ts";
import { isGone, isUnusable, type Repository } from "./repository.ts";
import type { StoreLog } from "./store-log.ts";
import { lastRevisionOf, reachOf, type Timeline, timelinesOf } from "./timelines.ts";

/** The last revision that was shipped. */
export type Position = TimelineId & {
  readonly revision: number;
  /** The revision at which the shipper resumed. */
  readonly since: number;
  /** 0 if unknown. */
  readonly stateHash: number;
  /** Of that revision; 0 at the start of a timeline and after a gap. */
  readonly timeMs: number;
};

export type Resumption = {
  readonly position: Position;
  /** Whether a restore can reach the position. */
  readonly hasBase: boolean;
  /** The last revision at the location, if the store has compacted those after it. */
  readonly gapAfter?: number;
};

/** `clusterId` is the store's. Throws AppError `backup.*`. */
export async function resume(repository: Repository, log: StoreLog, clusterId: bigint): Promise<Resumption> {
  const files = await repository.list();
  await repository.checkPassphrase(files);
  const timelines = timelinesOf(files);
  const store = storeTag(clusterId);
  const own = timelines.findLast((timeline) => timeline.store === store);
  const tail = own && lastFileOf(own);
  const nextTimeline = { timeline: (timelines.at(-1)?.timeline ?? 0) + 1, store };
  if (own === undefined || tail === undefined) return { position: await present(log, nextTimeline), hasBase: false };

  const { timeline, last: revision, timeMs } = tail;
  const position = {
    timeline,
    store,
    revision,
    since: revision,
    timeMs,
    stateHash: await stateHashIn(repository, tail),
  };
  let answer = await log.read({ after: revision, bytesMax: 1 });
  // The member may only be behind the others.
  if (answer.currentRevision < revision) answer = await log.read({ after: revision, bytesMax: 1, linearizable: true });
  if (!continues(answer, position)) return { position: await present(log, nextTimeline), hasBase: false };
  if (answer.isCompacted) return { position: await present(log, own), hasBase: false, gapAfter: revision };
  return { position, hasBase: (reachOf(own) ?? 0) >= revision };
}

/** Whether the member that answered has the revision of `position`, with the same past. */
export function continues(answer: storepb.ReadLogResponse, { store, revision, stateHash }: Position): boolean {
  const hasOtherPast = stateHash !== 0 && answer.afterHash !== 0 && answer.afterHash !== stateHash;
  return storeTag(answer.clusterId) === store && answer.currentRevision >= revision && !hasOtherPast;
}

/**
 * Before a store is given a location: throws AppError `backup.foreign` if it holds the backup of another store, from
 * which this one was not restored, and `backup.wrong-passphrase` if it was written with another passphrase.
 */
export async function requireOwnLocation(
  repository: Repository,
  log: StoreLog,
  { isTakeover }: { readonly isTakeover: boolean },
): Promise<void> {
  const { clusterId, currentRevision } = await log.read({ linearizable: true });
  const files = await repository.list();
  await repository.checkPassphrase(files);
  const isOwn = files.length === 0 || files.some(({ store }) => store === storeTag(clusterId));
  // A restore begins at least half a bump above all revisions of its location.
  if (isOwn || isTakeover || currentRevision >= lastRevisionOf(files) + restoreBump / 2) return;
  throw new AppError(
    "backup.foreign",
    `${repository.storage.locate("")} holds the continuous backup of another cluster; use another location, or --take-over if this cluster replaces that one`,
  );
}

/** A base does not count: segments are written without regard to bases, so that history has no holes. */
function lastFileOf({ segments, metas }: Timeline): ListedFile | undefined {
  return [...metas, ...segments].sort((a, b) => a.last - b.last).at(-1);
}

async function stateHashIn(repository: Repository, file: ListedFile): Promise<number> {
  try {
    return (await (file.kind === "meta" ? repository.readMeta(file) : repository.readSegment(file))).stateHash;
  } catch (error) {
    // Another shipper has merged it, or the next merge finds it damaged and takes a base.
    if (isGone(error) || isUnusable(error)) return 0;
    throw error;
  }
}

async function present(log: StoreLog, { timeline, store }: TimelineId): Promise<Position> {
  const { currentRevision: revision } = await log.read({ linearizable: true });
  const { afterHash } = await log.read({ after: revision });
  return { timeline, store, revision, since: revision, stateHash: afterHash, timeMs: 0 };
}
