// A place that holds backups: a directory, or a prefix in an S3 bucket.
import type { Chunks } from "./chunks.ts";
import { type BackupName, compareAge, parseName } from "./names.ts";

export type StoredFile = { readonly file: string; readonly bytes: number };

/** What a writer that was killed left behind. */
export type UnfinishedWrite = { readonly file: string; readonly discard: () => Promise<void> };

/** The names that start with `prefix` and sort after `after`. */
export type NameRange = { readonly prefix: string; readonly after?: string };

export interface BackupStorage {
  /** The path or URL of a file, or of the place itself for "". */
  locate(file: string): string;
  /** The files directly in it. */
  list(range?: NameRange): Promise<readonly StoredFile[]>;
  listUnfinished(): Promise<readonly UnfinishedWrite[]>;
  read(file: string): Chunks;
  /** `verify` gets the bytes as they are read back. When anything fails, nothing of the new file is left. */
  write(file: string, contents: Chunks, verify: (stored: Chunks) => Promise<unknown>): Promise<void>;
  /** Writes a small file durably, without reading it back. After a failure the file is either whole or absent. */
  put(file: string, contents: Uint8Array): Promise<void>;
  /** Succeeds when the file is gone already. */
  remove(file: string): Promise<void>;
}

export type StoredBackup = StoredFile & BackupName;

/** Files with the name of a backup, by cluster and oldest first. */
export async function listBackups(storage: BackupStorage): Promise<readonly StoredBackup[]> {
  const backups = (await storage.list()).flatMap((stored) => {
    const name = parseName(stored.file);
    return name === undefined ? [] : [{ ...stored, ...name }];
  });
  return backups.sort((a, b) => (a.cluster === b.cluster ? compareAge(a, b) : a.cluster < b.cluster ? -1 : 1));
}
