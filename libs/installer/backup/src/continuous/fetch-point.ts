// Downloads and verifies all that a restore to one moment needs: a base, the segments from there to the moment, the
// meta files, and the history before the base. It never settles for an earlier revision than the one that was asked for.
import { join } from "node:path";
import type { ArchivedRevision } from "@keelson/archive";
import { AppError, emptyBytes } from "@keelson/base";
import { storepb } from "@keelson/wire";
import type { BackupManifest } from "../manifest.ts";
import { chooseMeta } from "./choose-meta.ts";
import { chooseRevision, type Moment, selectTimelines } from "./choose-revision.ts";
import { Download } from "./download.ts";
import { endedLeaseTtlSeconds, restoreBump } from "./limits.ts";
import { type KnownTimeline, readTimelines, storeIdOf } from "./lineage.ts";
import { type ListedFile, timelineKey } from "./names.ts";
import type { Repository } from "./repository.ts";
import { Spool } from "./spool.ts";
import { TimelineReader, withoutRemedy } from "./timeline-reader.ts";
import { filesOf, isStray, lastRevisionOf, sideOf, type Timeline, timelineLabel, timelinesOf } from "./timelines.ts";

/** What a continuous backup adds to its base snapshot. */
export type RestorePoint = {
  readonly timeline: string;
  readonly revision: number;
  /** When that revision was made, or the base was taken. */
  readonly timeMs: number;
  readonly baseRevision: number;
  /** The history holds the revisions after this one. */
  readonly historyAfter: number;
  /** The highest revision of any timeline at the location. */
  readonly lastKnownRevision?: number;
  /** Takes the restored store above every revision at the location, so that no revision has two meanings there. */
  readonly bumpRevision: number;
  /** Undefined where those in the base snapshot must do. */
  readonly auth: storepb.AuthDump | undefined;
  /** The granted TTL of each lease that a revision after the base names. */
  readonly leaseTtlSeconds: ReadonlyMap<bigint, number>;
  /** What the restored store records of the store that it comes from, and of the location. */
  readonly parent: storepb.Lineage;
  /** The name of the base's file. */
  readonly baseFile: string;
  /** The tag that was asked for. */
  readonly tag: string | undefined;
  /** The labels of the location's timelines, by their stores' cluster IDs. */
  readonly timelinesByStore: ReadonlyMap<string, string>;
  /** False if hashes do not tie the revision to the base, because some are legacy files. */
  readonly isProved: boolean;
  /** Those after `after`, up to `revision`. */
  revisions(after: number): AsyncIterable<readonly ArchivedRevision[]>;
};

export type PointRequest = {
  readonly moment: Moment;
  readonly timeline: string | undefined;
  readonly skipHistory: boolean;
  /** An empty directory, which the caller removes. */
  readonly scratch: string;
};

export type FetchedPoint = {
  readonly snapshotFile: string;
  readonly manifest: BackupManifest | undefined;
  readonly point: RestorePoint;
  readonly warnings: readonly string[];
};

/** `files` is the listing, and not empty. Throws AppError `backup.*`. */
export async function fetchPoint(
  repository: Repository,
  files: readonly ListedFile[],
  request: PointRequest,
): Promise<FetchedPoint> {
  const { moment } = request;
  const listed = timelinesOf(files);
  const named = selectTimelines(listed, request.timeline);
  const strays = named.filter((timeline) => isStray(timeline, named));
  const shipper = request.timeline?.toLowerCase().split("/")[1];
  const all = await readTimelines(
    repository,
    listed.flatMap((one) => (strays.includes(one) ? [] : [named.includes(one) ? sideOf(one, shipper) : one])),
  );
  const selected = all.filter((timeline) => named.some((other) => timelineKey(other) === timelineKey(timeline)));
  const { timeline, revision } = await chooseRevision(repository, { all, selected }, moment);
  requireBase(timeline, all);
  const label = timelineLabel(timeline, all);
  const reader = new TimelineReader(repository, timeline, shipper);
  for (const stray of strays.flatMap(filesOf)) reader.problems.set(stray.file, strayFile(repository, stray));
  const snapshotFile = join(request.scratch, "snapshot.db");
  const download = new Download(reader, new Spool(join(request.scratch, "segments")), label);
  try {
    const base = await download.base(revision, snapshotFile);
    await download.changes(base, revision);
    const untilMs = moment.kind === "time" ? moment.timeMs : Infinity;
    const chosen = await chooseMeta(reader, { base, revision, untilMs, named: download.namedMetas, timeline });
    const historyAfter = request.skipHistory ? revision : await download.history(base);
    const revisions = (after: number): AsyncIterable<readonly ArchivedRevision[]> =>
      download.spool.revisions(after, revision);
    const { timeMs = base.listed.timeMs, leaseTtlSeconds } = await survey(revisions(base.listed.last), download.leases);
    const point: RestorePoint = {
      timeline: label,
      revision,
      timeMs,
      baseRevision: base.listed.last,
      historyAfter,
      lastKnownRevision: lastRevisionOf(files),
      bumpRevision: restoreBump * (1 + Math.round((lastRevisionOf(files) - revision) / restoreBump)),
      auth: chosen.auth === undefined ? undefined : storepb.AuthDump.decode(Buffer.from(chosen.auth, "base64")),
      leaseTtlSeconds,
      parent: parentOf(timeline, listed),
      baseFile: base.listed.file,
      tag: moment.kind === "tag" ? moment.name : undefined,
      timelinesByStore: new Map(all.map((other) => [other.store, timelineLabel(other, all)])),
      isProved: download.isProved,
      revisions,
    };
    const isPresumed = moment.kind !== "revision" && selected.length > 1 && timeline.record === undefined;
    const warnings = [
      ...[...reader.problems.values()].map(withoutRemedy),
      ...download.warnings,
      ...chosen.warnings,
      ...(download.isProved ? [] : [unprovedText]),
      ...(isPresumed ? [`not proved: only their times say that timeline ${label} succeeds the others`] : []),
    ];
    return { snapshotFile, manifest: chosen.manifest, point, warnings };
  } finally {
    await download.spool.close();
  }
}

const unprovedText =
  "not proved: some of these files lack the hashes which show that the base and the changes are of one past of the store";

export function strayFile(repository: Repository, listed: ListedFile): AppError {
  const text = `${repository.locate(listed)} is foreign: it is of the store ${listed.store}, which has no base here`;
  return new AppError("backup.foreign", `${text}; remove it`);
}

function parentOf(timeline: KnownTimeline, all: readonly Timeline[]): storepb.Lineage {
  return {
    ...storepb.Lineage.decode(emptyBytes),
    id: storeIdOf(timeline),
    ancestors: timeline.record?.ancestors ?? [],
    timelineEnds: all.map((other) => ({ timeline: timelineKey(other), revision: lastRevisionOf(filesOf(other)) })),
  };
}

function requireBase(timeline: Timeline, all: readonly Timeline[]): void {
  if (timeline.bases.length > 0) return;
  const earlier = all.findLast(({ bases }) => bases.length > 0);
  const advice = earlier === undefined ? "" : `; --timeline ${timelineLabel(earlier, all)} restores another timeline`;
  const text = `timeline ${timelineLabel(timeline, all)} has no base snapshot: it is missing, or was never finished`;
  throw new AppError("backup.incomplete", text + advice);
}

/** Decodes the changes once before anything is restored. */
async function survey(
  batches: AsyncIterable<readonly ArchivedRevision[]>,
  known: Readonly<Record<string, number>>,
): Promise<{ readonly timeMs: number | undefined; readonly leaseTtlSeconds: ReadonlyMap<bigint, number> }> {
  const leaseTtlSeconds = new Map<bigint, number>();
  let timeMs: number | undefined;
  for await (const batch of batches) {
    timeMs = batch.at(-1)?.timeMs ?? timeMs;
    for (const { kv } of batch.flatMap(({ events }) => events))
      if (kv !== undefined && kv.lease !== 0n)
        leaseTtlSeconds.set(kv.lease, known[String(kv.lease)] ?? endedLeaseTtlSeconds);
  }
  return { timeMs, leaseTtlSeconds };
}
