// Chooses what a restore takes from the meta files. Users and roles are those of the moment, and so is the encryption
// configuration, which must open the objects of that moment. The cluster's keys and settings are the newest, since those are
// what the other machines trust.
import { AppError } from "@keelson/base";
import type { BackupManifest } from "../manifest.ts";
import type { ReadBase } from "./download.ts";
import { type KnownTimeline, type ListedMeta, newestMeta } from "./lineage.ts";
import { type ListedFile, parseFileName } from "./names.ts";
import { type TimelineReader, withoutRemedy } from "./timeline-reader.ts";
import { lastRevisionOf } from "./timelines.ts";

export type MetaRequest = {
  readonly timeline: KnownTimeline;
  readonly base: ReadBase;
  readonly revision: number;
  /** The time that was asked for, or Infinity. */
  readonly untilMs: number;
  /** The meta files that the segments after the base name, each with its `contentId` if they state it. */
  readonly named: ReadonlyMap<string, string | undefined>;
};

export type ChosenMeta = {
  /** Undefined where the users and roles in the base snapshot must do. */
  readonly auth: string | undefined;
  readonly manifest: BackupManifest | undefined;
  readonly warnings: readonly string[];
};

/** Throws AppError `backup.*` if the meta file of the moment is unusable and nothing else has what it held. */
export async function chooseMeta(reader: TimelineReader, request: MetaRequest): Promise<ChosenMeta> {
  const { timeline, base, revision, untilMs, named } = request;
  const ofBase = base.header && { ...base.header, listed: base.listed };
  const earlier = timeline.metas.filter(({ last }) => last <= revision);
  const inTime = earlier.filter(({ timeMs }) => timeMs <= untilMs);
  const candidates = [
    ...(await lastUsable(reader, inTime.length > 0 ? inTime : earlier)),
    ...(ofBase === undefined || (inTime.length > 0 && ofBase.listed.timeMs > untilMs) ? [] : [ofBase]),
  ];
  const meta = newestMeta(candidates);

  // An earlier meta file would bring back users and keys that were replaced. The base's snapshot has the users of its time.
  const chosen = meta?.listed ?? base.listed;
  const isLater = ({ last, timeMs }: ListedFile, than: ListedFile): boolean =>
    last > than.last || (last === than.last && timeMs > than.timeMs);
  const lost = [...earlier, ...[...named.keys()].flatMap((file) => parseFileName(file) ?? [])].filter(
    (listed) =>
      listed.last <= revision &&
      listed.timeMs <= untilMs &&
      isLater(listed, chosen) &&
      !reader.timeline.metas.some(({ file }) => file === listed.file) &&
      (meta?.record === undefined || named.get(listed.file) !== meta.record.contentId),
  );
  const needed = lost.find((listed) => isLater(listed, base.listed));
  if (needed !== undefined) throw unusableMeta(reader, needed);

  const warnings: string[] = [];
  const isOutdated = meta === undefined || lost.length > 0;
  if (isOutdated)
    warnings.push(
      `not proved: the meta file for revision ${revision} is gone, so users and roles are those of the base snapshot, and the cluster's keys may be missing or of another time`,
    );
  const { newest } = timeline;
  const lastFile = timeline.metas.at(-1);
  const isNewestLost = lastFile !== undefined && newest !== undefined && isLater(lastFile, newest.listed);
  if (isNewestLost && newest.manifest !== undefined && newest.listed.last < lastFile.last)
    warnings.push(`the cluster's keys are those of revision ${newest.listed.last}, and may have been replaced since`);
  const keys = newest?.manifest ?? meta?.manifest;
  // An outdated encryption configuration would not open the base's objects.
  const ofMoment = isOutdated ? (ofBase ?? meta) : meta;
  const manifest = keys && { ...keys, files: ofMoment?.manifest?.files ?? keys.files ?? {} };
  return { auth: isOutdated ? undefined : meta.auth, manifest, warnings };
}

/** The usable ones among `metas` at the highest revision that has any. */
async function lastUsable(reader: TimelineReader, metas: readonly ListedFile[]): Promise<readonly ListedMeta[]> {
  for (let rest = metas; rest.length > 0;) {
    const revision = lastRevisionOf(rest);
    const found: ListedMeta[] = [];
    for (const listed of rest.filter(({ last }) => last === revision)) {
      const meta = await reader.attempt(listed, (file) => reader.repository.cachedMeta(file));
      if (meta !== undefined) found.push({ ...meta, listed });
    }
    if (found.length > 0) return found;
    rest = rest.filter(({ last }) => last < revision);
  }
  return [];
}

function unusableMeta(reader: TimelineReader, listed: ListedFile): AppError {
  const problem = reader.problems.get(listed.file);
  const reason = problem === undefined ? `${reader.repository.locate(listed)} is missing` : withoutRemedy(problem);
  const { last } = listed;
  const advice = `it holds the users and keys from revision ${last} on; a restore can go up to revision ${last - 1} (--to ${last - 1})`;
  return new AppError(problem?.code ?? "backup.incomplete", `${reason}; ${advice}`);
}
