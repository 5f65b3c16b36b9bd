// Backups that are an etcd database: a file from `etcdctl snapshot save` (of this store or of etcd), which ends in a
// digest, or `member/snap/db` from etcd's data directory, which has none.
import { AppError, equalBytes, toHex } from "@keelson/base";
import type { BoltReading, Wanted } from "@keelson/bolt";
import { readDatabaseStatus, snapshotBlockBytes, snapshotDigestBytes } from "@keelson/etcd";
import type { Secrets } from "@keelson/ports";
import { LRUCache } from "lru-cache";
import { type BackupFile, type BackupStatus, damagedBackup } from "./backup-contract.ts";
import { backupBlockBytes, backupBlocksMax, backupReadBytes } from "./limits.ts";

export async function readStatusOfDatabase(backup: BackupFile, secrets: Secrets): Promise<BackupStatus> {
  if (hasDigest(backup)) await checkDigest(backup, secrets);
  const status = await runOnFile(backup, readDatabaseStatus(databaseBytes(backup)));
  return {
    hash: status.hash.toString(16).padStart(8, "0"),
    revision: status.revision,
    totalKey: status.totalKeys,
    totalSize: status.totalBytes,
    version: status.storageVersion,
  };
}

/** A database consists of whole blocks, so a remainder of the digest's size is a digest. */
export function hasDigest({ size }: BackupFile): boolean {
  return size % snapshotBlockBytes === snapshotDigestBytes;
}

export function databaseBytes(backup: BackupFile): number {
  return hasDigest(backup) ? backup.size - snapshotDigestBytes : backup.size;
}

/** `onBytes` gets all that the digest covers, in order. */
export async function checkDigest(
  { file, path, size }: BackupFile,
  secrets: Secrets,
  onBytes?: (bytes: Uint8Array, offset: number) => void,
): Promise<void> {
  const sha = secrets.sha256();
  const end = size - snapshotDigestBytes;
  for (let offset = 0; offset < end;) {
    const bytes = await file.read(offset, Math.min(backupReadBytes, end - offset));
    if (bytes.length === 0) throw damagedBackup(path, "it was truncated while being read");
    sha.update(bytes);
    onBytes?.(bytes, offset);
    offset += bytes.length;
  }
  const digest = await file.read(end, snapshotDigestBytes);
  const computed = sha.digest();
  if (!equalBytes(digest, computed))
    throw damagedBackup(path, `its SHA-256 is ${toHex(computed)}, but its digest is ${toHex(digest)}`);
}

/** Runs a bbolt reader on the file. Awaits `between` after each read. */
export async function runOnFile<T>(
  { file, path }: BackupFile,
  reading: BoltReading<T>,
  between: () => Promise<void> | undefined = () => undefined,
): Promise<T> {
  const read = cachingReader(file);
  try {
    for (let step = reading.next(); ;) {
      if (step.done === true) return step.value;
      step = reading.next(await read(step.value));
      const pause = between();
      if (pause !== undefined) await pause;
    }
  } catch (error) {
    if (error instanceof AppError && error.code === "bolt.damaged") throw damagedBackup(path, error.message);
    throw error;
  }
}

/** Reads the file in large blocks with an LRU cache, because related pages are usually adjacent. */
function cachingReader(file: BackupFile["file"]): (wanted: Wanted) => Promise<Uint8Array> {
  const blocks = new LRUCache<number, Promise<Uint8Array>>({
    max: backupBlocksMax,
    memoMethod: (offset) => file.read(offset, backupBlockBytes),
  });
  return async ({ offset, length }) => {
    const start = offset % backupBlockBytes;
    if (start + length > backupBlockBytes) return file.read(offset, length);
    const block = await blocks.memo(offset - start);
    return block.subarray(start, start + length);
  };
}
