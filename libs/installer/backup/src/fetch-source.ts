// Finds out whether a location holds a continuous backup or single ones, and fetches what a restore needs of it.
import { mkdtempSync, rmSync } from "node:fs";
import { join, posix } from "node:path";
import { AppError } from "@keelson/base";
import type { Moment } from "./continuous/choose-revision.ts";
import { fetchPoint, type PointRequest, type RestorePoint } from "./continuous/fetch-point.ts";
import { type ListedFile, parseFileName } from "./continuous/names.ts";
import { listFiles, type Repository } from "./continuous/repository.ts";
import { openRepository } from "./continuous/settings.ts";
import { lastTimeOf } from "./continuous/timelines.ts";
import { fileError, needsPassphrase } from "./errors.ts";
import { fetchBackup, type FetchedBackup, isDirectory } from "./fetch-backup.ts";
import { openStorage, parseLocation } from "./location.ts";
import { parseName, timeTag } from "./names.ts";
import { type Environment, readPassphrase } from "./passphrase.ts";
import { listBackups } from "./storage.ts";

export type FetchedSource = FetchedBackup & {
  /** Only of a continuous backup, whose `snapshotFile` is the base that these changes follow. */
  readonly point: RestorePoint | undefined;
  readonly warnings: readonly string[];
};

export type SourceRequest = {
  readonly location: string;
  readonly values: Parameters<typeof fetchBackup>[1];
  readonly env: Environment;
  /** These need a continuous backup. */
  readonly moment?: Moment | undefined;
  readonly timeline?: string | undefined;
  readonly skipHistory?: boolean | undefined;
};

export type ContinuousSource = { readonly repository: Repository; readonly files: readonly ListedFile[] };

/** Like `fetchBackup`, for both kinds of backup. Throws AppError with a code `backup.*`. */
export async function fetchSource(request: SourceRequest, scratchDirectory: string): Promise<FetchedSource> {
  const { location, values, env, moment = { kind: "latest" }, timeline, skipHistory = false } = request;
  const continuous = await findContinuous(request);
  if (continuous === undefined)
    return { ...(await fetchBackup(location, values, env, scratchDirectory)), point: undefined, warnings: [] };
  return fetchContinuous(continuous, { moment, timeline, skipHistory }, scratchDirectory);
}

/** Like `fetchSource`, for a continuous backup that was found. */
export async function fetchContinuous(
  { repository, files }: ContinuousSource,
  request: Omit<PointRequest, "scratch">,
  scratchDirectory: string,
): Promise<FetchedSource> {
  let scratch: string | undefined;
  const dispose = (): void => {
    process.off("exit", dispose);
    if (scratch !== undefined) rmSync(scratch, { recursive: true, force: true });
  };
  process.on("exit", dispose);
  try {
    scratch = mkdtempSync(join(scratchDirectory, "keelson-restore-"));
    const fetched = await fetchPoint(repository, files, { ...request, scratch });
    return { ...fetched, name: repository.storage.locate(""), dispose };
  } catch (error) {
    dispose();
    throw fileError(`download the backup to ${scratchDirectory}`, error);
  }
}

/** Undefined if the request is for a single backup. Throws AppError with a code `backup.*`. */
export async function findContinuous(request: SourceRequest): Promise<ContinuousSource | undefined> {
  const { values, env } = request;
  const location = parseLocation(request.location, values, env);
  const file = posix.basename(location.path);
  if (parseFileName(file) !== undefined)
    throw new AppError("backup.bad-location", `${file} is a part of a continuous backup; name its directory or prefix`);
  const isFile = location.kind === "local" ? !isDirectory(location.path) : parseName(file) !== undefined;
  const storage = openStorage(location);
  const files = isFile ? [] : await listFiles(storage);
  const isMeant = request.moment !== undefined || request.timeline !== undefined;
  if (files.length === 0) {
    if (!isMeant) return undefined;
    const text = `${request.location} is not a continuous backup, which --to and --timeline need`;
    throw new AppError("backup.not-found", text);
  }
  const endTime = timeTag(new Date(lastTimeOf(files)));
  const later = isMeant ? undefined : (await listBackups(storage)).findLast(({ time }) => time > endTime);
  if (later !== undefined)
    throw new AppError(
      "backup.ambiguous",
      `${storage.locate(later.file)} is newer than the last change in the continuous backup beside it; name that file, or add --to now`,
    );
  const passphrase = readPassphrase(values["passphrase-file"], env);
  if (passphrase === undefined) throw needsPassphrase(storage.locate(""));
  const repository = openRepository({ location, passphrase });
  await repository.checkPassphrase(files);
  return { repository, files };
}
