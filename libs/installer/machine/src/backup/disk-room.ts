// Keeps scheduled backups from filling the disk that the store writes to.
import { statfsSync, statSync } from "node:fs";
import { type BackupStorage, listBackups, machineTag } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { diskReserve } from "./limits.ts";

export type DiskBytes = { readonly free: number; readonly all: number };

export type RoomRequest = {
  /** The size of the next backup. */
  readonly bytes: number;
  readonly disk: DiskBytes;
  /** The machine whose older scheduled backups may be removed for it. Without one, none is. */
  readonly replacesThoseOf: string | undefined;
};

/** Undefined if `directory` is not on the same file system as `storeDirectory`. */
export function sharedDisk(directory: string, storeDirectory: string): DiskBytes | undefined {
  if (statSync(directory).dev !== statSync(storeDirectory).dev) return undefined;
  const { bsize, bavail, blocks } = statfsSync(directory);
  return { free: bavail * bsize, all: blocks * bsize };
}

/**
 * Resolves when the backup fits and leaves a reserve. It never removes a cluster's newest backup, and removes nothing unless
 * that makes enough room. Throws AppError `backup.no-room`.
 */
export async function makeRoom(storage: BackupStorage, { bytes, disk, replacesThoseOf }: RoomRequest): Promise<void> {
  const { shareMax, bytesMin, backups: multiple } = diskReserve;
  const reserve = Math.min(disk.all * shareMax, Math.max(bytesMin, multiple * bytes));
  let missing = bytes + reserve - disk.free;
  if (missing <= 0) return;
  const own = (await listBackups(storage)).filter(
    ({ kind, machine }) =>
      kind === "scheduled" && replacesThoseOf !== undefined && machine === machineTag(replacesThoseOf),
  );
  const surplus: string[] = [];
  for (const [index, backup] of own.entries()) {
    const isNewest = own[index + 1]?.cluster !== backup.cluster;
    if (isNewest || missing <= 0) continue;
    surplus.push(backup.file);
    missing -= backup.bytes;
  }
  if (missing > 0)
    throw new AppError(
      "backup.no-room",
      `a backup in ${storage.locate("")} would leave the store less than ${Math.ceil(reserve / 2 ** 20)} MiB; free some space, or use another disk: keelson backup schedule --to LOCATION`,
    );
  for (const file of surplus) await storage.remove(file);
}
