// Finds where a shipper goes on, from the location's files and the store's log alone. It continues a timeline only where
// that is proved. Otherwise it begins the next one, and only at a location that is this store's or its family's.
import { AppError } from "@keelson/base";
import type { storepb } from "@keelson/wire";
import { compareWithTimeline, type Continuity, type Fingerprint } from "./continuity.ts";
import type { TimelineRecord } from "./headers.ts";
import { isReplaced, type KnownTimeline, progressOf, readTimelines, replacedBy, storeIdOf } from "./lineage.ts";
import { storeTag, type TimelineId, timelineKey } from "./names.ts";
import type { Repository } from "./repository.ts";
import type { StoreLog } from "./store-log.ts";
import { reachOf, timelinesOf } from "./timelines.ts";

/** The last revision that was shipped. */
export type Position = TimelineId &
  Fingerprint & {
    /** The revision at which the shipper resumed. */
    readonly since: number;
    /** When the store last had no later revision, as far as is known; 0 at the start of a timeline and after a gap. */
    readonly timeMs: number;
  };

export type Resumption = {
  readonly position: Position;
  /** Whether a restore can reach the position. */
  readonly hasBase: boolean;
  /** For the timeline's record. */
  readonly replaces: TimelineRecord["replaces"];
  /** The timelines that were at the location. */
  readonly found: readonly KnownTimeline[];
  /** The last revision at the location, if the store has compacted those after it. */
  readonly gapAfter?: number;
  /** The store's earlier timeline, if it cannot be continued, and why. */
  readonly left?: { readonly timeline: KnownTimeline; readonly past: Exclude<Continuity["past"], "same"> };
};

export type ResumeOptions = {
  /** The operator has said that this store replaces every other at the location. */
  readonly isTakeover: boolean;
  /** A timeline to which another store writes too. */
  readonly forked?: TimelineId | undefined;
};

type Replaces = TimelineRecord["replaces"];

/** Writes nothing. Throws AppError `backup.foreign` at the location of another store, and other `backup.*`. */
export async function resume(repository: Repository, log: StoreLog, options: ResumeOptions): Promise<Resumption> {
  const { clusterId, lineage, runId } = await log.read({});
  if (lineage === undefined && runId !== "")
    throw new AppError("backup.no-store", "the store has no ID yet; it draws one as soon as it has a leader");
  const files = await repository.list();
  await repository.checkPassphrase(files);
  const found = await readTimelines(repository, timelinesOf(files));
  const store = storeTag(clusterId);
  const compared = new Map<KnownTimeline, Continuity>();
  for (const timeline of found.filter((other) => other.store === store).reverse()) {
    const isForked = options.forked !== undefined && timelineKey(options.forked) === timelineKey(timeline);
    const continuity = await compareWithTimeline(repository, log, timeline);
    compared.set(timeline, isForked && continuity.past === "same" ? { past: "forked" } : continuity);
  }
  const matching = [...compared].flatMap(([timeline, continuity]) =>
    continuity.past === "same" ? [{ timeline, ...continuity }] : [],
  );
  // The timeline of an idle, older copy of the store matches too. Continuing it would drive the copy on to the next
  // timeline, which would match again, for ever.
  const proved = matching.filter(({ timeline }) => !matching.some((other) => isBehind(timeline, other.timeline)));
  const [own] = proved;
  if (own !== undefined) {
    // Two shippers of one store may have written two timelines. The store has the past of both, so the later one stands.
    const earlier = options.isTakeover ? found : proved.map(({ timeline }) => timeline);
    const others = earlier.filter((timeline) => timeline !== own.timeline);
    const replaces = { ...replacedBy(own.timeline, found), ...replacing(others, found) };
    return { ...(await continueAt(log, own)), replaces, found };
  }

  const [left] = [...compared].flatMap(([timeline, { past }]) =>
    past !== "same" && mayBeOwn(timeline, past, lineage) ? [{ timeline, past }] : [],
  );
  const isAllowed = options.isTakeover || left !== undefined || found.some((other) => isFamily(other, lineage));
  if (found.length > 0 && !isAllowed)
    throw new AppError(
      "backup.foreign",
      `${repository.storage.locate("")} holds the continuous backup of another cluster, or of this one before it lost its data; restore from it, use another location, or give --claim-location if this cluster replaces that one`,
    );
  const position = await present(log, { timeline: (found.at(-1)?.timeline ?? 0) + 1, store });
  const isFork = [...compared.values()].some(({ past }) => past === "forked");
  const replaces = options.isTakeover ? replacing(found, found) : isFork ? {} : succeeded(found, lineage);
  return { position, hasBase: false, replaces, found, ...(left && { left }) };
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
  await resume(repository, log, { isTakeover });
}

async function continueAt(
  log: StoreLog,
  { timeline, end, tail }: Extract<Continuity, { past: "same" }> & { readonly timeline: KnownTimeline },
): Promise<Pick<Resumption, "position" | "hasBase" | "gapAfter">> {
  const { revision } = end;
  if ((await log.read({ after: revision, bytesMax: 1 })).isCompacted)
    return { position: await present(log, timeline), hasBase: false, gapAfter: revision };
  const newest = timeline.newest?.listed;
  const timeMs = newest?.last === revision ? newest.timeMs : tail.timeMs;
  return {
    position: { ...end, timeline: timeline.timeline, since: revision, timeMs },
    hasBase: (reachOf(timeline) ?? 0) >= revision,
  };
}

/** Whether `later` lacks revisions that `earlier` had already when `later` began. */
function isBehind(later: KnownTimeline, earlier: KnownTimeline): boolean {
  const end = later.record?.replaces[timelineKey(earlier)]?.revision ?? 0;
  return later.timeline > earlier.timeline && progressOf(later).revision < end;
}

/** Where the store or the timeline has no ID, the cluster ID must do, unless a hash speaks against it. */
function mayBeOwn({ record }: KnownTimeline, past: Continuity["past"], lineage: storepb.Lineage | undefined): boolean {
  const storeId = record?.storeId ?? "";
  if (past === "forked") return true;
  return storeId === "" || lineage === undefined ? past === "unknown" : storeId === lineage.id;
}

/** Whether one was restored from the other, or both from a third. */
function isFamily(timeline: KnownTimeline, lineage: storepb.Lineage | undefined): boolean {
  const ours = lineage === undefined ? [] : [lineage.id, ...lineage.ancestors];
  return [storeIdOf(timeline), ...(timeline.record?.ancestors ?? [])].some((id) => ours.includes(id));
}

/**
 * What a new timeline succeeds: the store's own earlier ones, or else those that were there when it was restored. If one of
 * them still has a shipper, that one soon writes a meta file, and a restore must then choose.
 */
function succeeded(found: readonly KnownTimeline[], lineage: storepb.Lineage | undefined): Replaces {
  if (lineage === undefined) return {};
  const own = found.filter(({ record }) => record?.storeId === lineage.id);
  if (own.length > 0) return replacing(own, found);
  // A single snapshot tells nothing about the location.
  if (lineage.timelineEnds.length === 0)
    return replacing(
      found.filter((timeline) => isFamily(timeline, lineage)),
      found,
    );
  const ends = new Map(lineage.timelineEnds.map(({ timeline, revision }) => [timeline, revision]));
  const hasStopped = (timeline: KnownTimeline): boolean =>
    progressOf(timeline).revision <= (ends.get(timelineKey(timeline)) ?? -1);
  return replacing(found.filter(hasStopped), found);
}

/** Names `timelines` as they are now, and those that they succeed, which stay succeeded when these are removed. */
function replacing(timelines: readonly KnownTimeline[], all: readonly KnownTimeline[]): Replaces {
  const inherited = timelines.map((timeline) => replacedBy(timeline, all));
  const replaced = all.filter(
    (timeline) => timelines.includes(timeline) || inherited.some((replaces) => isReplaced(timeline, replaces)),
  );
  return Object.fromEntries(replaced.map((timeline) => [timelineKey(timeline), progressOf(timeline)]));
}

async function present(log: StoreLog, { timeline, store }: TimelineId): Promise<Position> {
  const { currentRevision: revision } = await log.read({ linearizable: true });
  const { afterHash: stateHash, runId, lineage } = await log.read({ after: revision, linearizable: true });
  const runIds = runId === "" ? [] : [runId];
  return { timeline, store, storeId: lineage?.id ?? "", revision, since: revision, stateHash, runIds, timeMs: 0 };
}
