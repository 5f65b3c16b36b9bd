// Backups that are an etcd database: a file from `etcdctl snapshot save` (of this store or of etcd), which ends in a
// digest, or `member/snap/db` from etcd's data directory, which has none.
import { AppError, equalBytes, toHex } from "@keelson/base";
import type { BoltReading } from "@keelson/bolt";
import { readDatabaseStatus, snapshotBlockBytes, snapshotDigestBytes } from "@keelson/etcd";
import type { Secrets } from "@keelson/ports";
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

export async function checkDigest({ file, path, size }: BackupFile, secrets: Secrets): Promise<void> {
  const sha = secrets.sha256();
  const end = size - snapshotDigestBytes;
  for (let offset = 0; offset < end;) {
    const bytes = await file.read(offset, Math.min(backupReadBytes, end - offset));
    if (bytes.length === 0) throw damagedBackup(path, "it was truncated while being read");
    sha.update(bytes);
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
  const blocks = new FileBlocks(file);
  try {
    for (let step = reading.next(); ;) {
      if (step.done === true) return step.value;
      const { offset, length } = step.value;
      const bytes = blocks.cached(offset, length) ?? (await blocks.read(offset, length));
      step = reading.next(bytes);
      const pause = between();
      if (pause !== undefined) await pause;
    }
  } catch (error) {
    if (error instanceof AppError && error.code === "bolt.damaged") throw damagedBackup(path, error.message);
    throw error;
  }
}

/** Reads the file in large blocks with an LRU cache, because related pages are usually adjacent. */
class FileBlocks {
  readonly #file: BackupFile["file"];
  /** Least recently used first. */
  readonly #blocks = new Map<number, Uint8Array>();

  constructor(file: BackupFile["file"]) {
    this.#file = file;
  }

  cached(offset: number, length: number): Uint8Array | undefined {
    const number = Math.floor(offset / backupBlockBytes);
    const block = this.#blocks.get(number);
    const start = offset - number * backupBlockBytes;
    if (block === undefined || start + length > block.length) return undefined;
    this.#blocks.delete(number);
    this.#blocks.set(number, block);
    return block.subarray(start, start + length);
  }

  async read(offset: number, length: number): Promise<Uint8Array> {
    const number = Math.floor(offset / backupBlockBytes);
    const start = offset - number * backupBlockBytes;
    if (start + length > backupBlockBytes) return this.#file.read(offset, length);
    const block = await this.#file.read(number * backupBlockBytes, backupBlockBytes);
    this.#blocks.set(number, block);
    if (this.#blocks.size > backupBlocksMax) this.#blocks.delete(this.#blocks.keys().next().value as number);
    return block.subarray(start, start + length);
  }
}
