// Downloads and verifies all that a restore to one moment needs: a base, the segments from there to the moment, the
// meta files, and the history before the base. It never settles for an earlier revision than the one that was asked for.
import { open } from "node:fs/promises";
import { join } from "node:path";
import type { ArchivedRevision } from "@keelson/archive";
import { AppError } from "@keelson/base";
import { storepb } from "@keelson/wire";
import type { BackupManifest } from "../manifest.ts";
import { chooseRevision, isStray, type Moment, selectTimelines, timelineLabel } from "./choose-revision.ts";
import type { Meta } from "./headers.ts";
import { endedLeaseTtlSeconds, restoreBump } from "./limits.ts";
import { type ListedFile, parseFileName } from "./names.ts";
import type { Repository } from "./repository.ts";
import { Spool } from "./spool.ts";
import { cannotRestore, type ReadSegment, type TimelineReader, withoutRemedy } from "./timeline-reader.ts";
import { compareFiles, filesOf, lastRevisionOf, reachFrom, type Timeline, timelinesOf } from "./timelines.ts";

/** What a continuous backup adds to its base snapshot. */
export type RestorePoint = {
  readonly timeline: string;
  readonly revision: number;
  /** When that revision was made, or the base was taken. */
  readonly timeMs: number;
  readonly baseRevision: number;
  /** The history holds the revisions after this one. */
  readonly historyAfter: number;
  /** Takes the restored store above every revision at the location, so that no revision has two meanings there. */
  readonly bumpRevision: number;
  readonly auth: storepb.AuthDump;
  /** The granted TTL of each lease that a revision after the base names. */
  readonly leaseTtlSeconds: ReadonlyMap<bigint, number>;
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
  const all = timelinesOf(files);
  const selected = selectTimelines(all, request.timeline);
  const own = selected.filter((timeline) => !isStray(timeline, selected));
  const { reader, revision } = await chooseRevision(repository, own, request.moment);
  requireBase(reader.timeline, own);
  const strays = selected.filter((timeline) => !own.includes(timeline)).flatMap(filesOf);
  for (const stray of strays) reader.problems.set(stray.file, strayFile(repository, stray));
  const snapshotFile = join(request.scratch, "snapshot.db");
  const download = new Download(reader, new Spool(join(request.scratch, "segments")));
  try {
    const base = await download.base(revision, snapshotFile);
    await download.changes(base.last, revision);
    const untilMs = request.moment.kind === "time" ? request.moment.timeMs : Infinity;
    const { meta, manifest } = await download.metas(revision, untilMs);
    const historyAfter = request.skipHistory ? revision : await download.history(base.last);
    const revisions = (after: number): AsyncIterable<readonly ArchivedRevision[]> =>
      download.spool.revisions(after, revision);
    const { timeMs = base.timeMs, leaseTtlSeconds } = await survey(revisions(base.last), download.leases);
    const point: RestorePoint = {
      timeline: timelineLabel(reader.timeline, own),
      revision,
      timeMs,
      baseRevision: base.last,
      historyAfter,
      bumpRevision: restoreBump * (1 + Math.round((lastRevisionOf(files) - revision) / restoreBump)),
      auth: storepb.AuthDump.decode(Buffer.from(meta.auth, "base64")),
      leaseTtlSeconds,
      revisions,
    };
    const warnings = [...[...reader.problems.values()].map(withoutRemedy), ...download.warnings];
    return { snapshotFile, manifest, point, warnings };
  } finally {
    await download.spool.close();
  }
}

export function strayFile(repository: Repository, listed: ListedFile): AppError {
  const text = `${repository.locate(listed)} is foreign: it is of the store ${listed.store}, which has no base here`;
  return new AppError("backup.foreign", `${text}; remove it`);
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

class Download {
  readonly spool: Spool;
  readonly leases: Record<string, number> = {};
  readonly warnings: string[] = [];
  readonly #reader: TimelineReader;
  /** The meta files that the segments after the base name. */
  readonly #namedMetas: ListedFile[] = [];

  constructor(reader: TimelineReader, spool: Spool) {
    this.#reader = reader;
    this.spool = spool;
  }

  /** The newest usable base at or before `revision`. */
  async base(revision: number, path: string): Promise<ListedFile> {
    const reader = this.#reader;
    const end = lastRevisionOf(filesOf(reader.timeline));
    if (revision > end) throw cannotRestore(reader, `the backup ends at revision ${end}`, revision);
    for (;;) {
      const listed = reader.timeline.bases.findLast(({ last }) => last <= revision);
      if (listed === undefined)
        throw cannotRestore(reader, `there is no usable base snapshot at or before revision ${revision}`, revision);
      const output = await open(path, "w", 0o600);
      try {
        const save = (bytes: Uint8Array): Promise<void> => output.writeFile(bytes);
        if (await reader.attempt(listed, () => reader.repository.readBase(listed, save).then(() => true)))
          return listed;
      } finally {
        await output.close();
      }
    }
  }

  async changes(after: number, last: number): Promise<void> {
    const reader = this.#reader;
    const reached = await this.#follow(after, last, ({ leases, meta }) => {
      Object.assign(this.leases, leases);
      const named = parseFileName(meta);
      if (named !== undefined && named.last <= last) this.#namedMetas.push(named);
    });
    if (reached >= last) return;
    const { text } = await reader.describeHole(
      reached,
      reader.endOfHole(reached, lastRevisionOf(filesOf(reader.timeline))),
    );
    throw cannotRestore(reader, `cannot restore revision ${last}: ${text}`, last);
  }

  /** Resolves with the revision after which the history is unbroken. A hole in it does not stop a restore. */
  async history(baseRevision: number): Promise<number> {
    const reader = this.#reader;
    let start = Math.min(baseRevision, (reader.timeline.segments[0]?.first ?? Infinity) - 1);
    while (start < baseRevision) {
      const named = reachFrom(start, reader.timeline.segments);
      const reached = named < baseRevision ? named : await this.#follow(start, baseRevision, () => undefined);
      if (reached >= baseRevision) break;
      start = reader.endOfHole(reached, baseRevision);
      const { text } = await reader.describeHole(reached, start);
      this.warnings.push(`the restored history begins after revision ${start}, since ${text}`);
    }
    return start;
  }

  /**
   * Users and roles are those of the moment, and so is the encryption configuration, which must open the objects of
   * that moment. The cluster's keys and settings are the newest, since those are what the other machines trust.
   */
  async metas(
    revision: number,
    untilMs: number,
  ): Promise<{ readonly meta: Meta; readonly manifest: BackupManifest | undefined }> {
    const { repository, timeline } = this.#reader;
    const candidates = [...timeline.metas.filter(({ last }) => last <= revision), ...this.#namedMetas].sort(
      compareFiles,
    );
    const listed = candidates.findLast(({ timeMs }) => timeMs <= untilMs) ?? candidates[0];
    if (listed === undefined)
      throw new AppError(
        "backup.incomplete",
        `the meta file for revision ${revision} is missing, with the users and keys`,
      );
    if (!timeline.metas.some(({ file }) => file === listed.file))
      throw unusableMeta(listed, new AppError("backup.incomplete", `${repository.locate(listed)} is missing`));
    const meta = await this.#readMeta(listed);
    if (meta === undefined) throw unusableMeta(listed, this.#reader.problems.get(listed.file));
    const newest = await this.#readMeta(timeline.metas.at(-1) ?? listed);
    if (newest === undefined && meta.manifest !== undefined)
      this.warnings.push(`the cluster's keys are those of revision ${listed.last}, and may have been replaced since`);
    const keys = newest?.manifest ?? meta.manifest;
    return { meta, manifest: keys && { ...keys, files: meta.manifest?.files ?? keys.files ?? {} } };
  }

  #readMeta(listed: ListedFile): Promise<Meta | undefined> {
    return this.#reader.attempt(listed, (file) => this.#reader.repository.readMeta(file));
  }

  /** Spools the revisions after `after`, up to `last` or the first hole. Resolves with the one that it reached. */
  async #follow(after: number, last: number, onSegment: (segment: ReadSegment) => void): Promise<number> {
    let reached = after;
    while (reached < last) {
      const segment = await this.#reader.segmentWith(reached + 1);
      if (segment === undefined) break;
      const { listed } = segment;
      for (const part of segment.parts)
        if (part.last > reached && part.first <= last)
          await this.spool.add(part, listed, this.#reader.repository.locate(listed));
      onSegment(segment);
      reached = listed.last;
    }
    return reached;
  }
}

/** An earlier meta file would bring back users and keys that were replaced. */
function unusableMeta({ file, last }: ListedFile, problem: AppError | undefined): AppError {
  const reason = problem === undefined ? `${file} is missing` : withoutRemedy(problem);
  const advice = `it holds the users and keys from revision ${last} on; a restore can go up to revision ${last - 1} (--to ${last - 1})`;
  return new AppError(problem?.code ?? "backup.incomplete", `${reason}; ${advice}`);
}
