// The types that the backup readers share: the open file, its status, and the error for a corrupt one.
import { AppError } from "@keelson/base";
import type { DiskFile } from "@keelson/ports";

export type BackupFile = { readonly file: DiskFile; readonly path: string; readonly size: number };

export type BackupStatus = {
  /** CRC-32C of the contents, hexadecimal. */
  readonly hash: string;
  readonly revision: number;
  readonly totalKey: number;
  readonly totalSize: number;
  /** The etcd storage version of the file. Empty before etcd 3.6 and for the dump format of earlier releases. */
  readonly version: string;
};

export function damagedBackup(path: string, problem: string): AppError {
  return new AppError("backup.damaged", `${path}: ${problem}`);
}
