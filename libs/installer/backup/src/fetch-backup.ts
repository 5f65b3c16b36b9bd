// Finds a backup, verifies all of it, and provides its snapshot as a local file.
import { randomBytes } from "node:crypto";
import { rmSync, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { join, posix } from "node:path";
import { AppError } from "@keelson/base";
import type { FlagValues } from "@keelson/process";
import { readBackup } from "./archive.ts";
import { fileError } from "./errors.ts";
import { type BackupLocation, type backupSourceFlags, openStorage, parseLocation } from "./location.ts";
import type { BackupManifest } from "./manifest.ts";
import { parseName } from "./names.ts";
import { type Environment, readPassphrase } from "./passphrase.ts";
import { type BackupStorage, listBackups } from "./storage.ts";

export type FetchedBackup = {
  /** The path or URL of the backup that was chosen. */
  readonly name: string;
  /** A plain etcd snapshot in the scratch directory. */
  readonly snapshotFile: string;
  /** Undefined for a plain snapshot, and for a local cluster's archive of release 0.8 or earlier. */
  readonly manifest: BackupManifest | undefined;
  /** Removes `snapshotFile`. */
  dispose(): void;
};

type Found = { readonly storage: BackupStorage; readonly file: string };

/**
 * `location` is a file, an S3 object, or a directory or S3 prefix, of which the newest backup is taken. `scratchDirectory` must
 * exist; nothing is left in it after a failure. Throws AppError with a code `backup.*`.
 */
export async function fetchBackup(
  location: string,
  values: FlagValues<typeof backupSourceFlags> & { readonly "skip-hash-check"?: boolean },
  env: Environment,
  scratchDirectory: string,
): Promise<FetchedBackup> {
  const passphrase = readPassphrase(values["passphrase-file"], env);
  const { storage, file } = await findBackup(parseLocation(location, values, env));
  const name = storage.locate(file);
  const snapshotFile = join(scratchDirectory, `snapshot-${randomBytes(8).toString("hex")}.db`);
  const dispose = (): void => {
    process.off("exit", dispose);
    rmSync(snapshotFile, { force: true });
  };
  const explained = (error: unknown): unknown => fileError(`write the snapshot to ${scratchDirectory}`, error);
  const output = await open(snapshotFile, "wx", 0o600).catch((error: unknown) => {
    throw explained(error);
  });
  process.on("exit", dispose);
  try {
    const manifest = await readBackup(storage.read(file), {
      name,
      passphrase,
      skipHashCheck: values["skip-hash-check"] === true,
      onSnapshot: (bytes) => output.writeFile(bytes),
    });
    await output.sync();
    return { name, snapshotFile, manifest, dispose };
  } catch (error) {
    dispose();
    throw explained(error);
  } finally {
    await output.close();
  }
}

async function findBackup(location: BackupLocation): Promise<Found> {
  const { path } = location;
  const file = posix.basename(path);
  const asFile = { storage: openStorage({ ...location, path: posix.dirname(path).replace(/^\.$/, "") }), file };
  if (location.kind === "local" ? !isDirectory(path) : parseName(file) !== undefined) return asFile;
  const storage = openStorage(location);
  const backups = await listBackups(storage);
  const newest = backups.at(-1);
  if (newest === undefined) {
    if (location.kind === "s3" && path !== "" && (await exists(asFile))) return asFile;
    const text = `${storage.locate("")} has no backup that keelson named; check the location, or name the file itself`;
    throw new AppError("backup.not-found", text);
  }
  const newestByCluster = new Map(backups.map((backup) => [backup.cluster, storage.locate(backup.file)]));
  if (newestByCluster.size === 1) return { storage, file: newest.file };
  throw new AppError(
    "backup.ambiguous",
    `${storage.locate("")} has backups of ${newestByCluster.size} clusters; name one. The newest of each: ${[...newestByCluster.values()].join(", ")}`,
  );
}

export function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (error) {
    throw fileError(`read ${path}`, error);
  }
}

async function exists({ storage, file }: Found): Promise<boolean> {
  const chunks = storage.read(file)[Symbol.asyncIterator]();
  try {
    return (await chunks.next()).done !== true;
  } catch (error) {
    if (error instanceof AppError && error.code === "backup.not-found") return false;
    throw error;
  } finally {
    await chunks.return?.();
  }
}
