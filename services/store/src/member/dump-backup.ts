// Backups in the format of earlier releases: a header block, a dump of the state, and a digest.
import { crc32c } from "@keelson/base";
import { DumpFrames, isSnapshotBlock, snapshotBlockBytes, snapshotDigestBytes } from "@keelson/etcd";
import type { Secrets } from "@keelson/ports";
import type { storepb } from "@keelson/wire";
import { type BackupFile, type BackupStatus, damagedBackup } from "./backup-contract.ts";
import { checkDigest } from "./database-backup.ts";

export async function isDumpBackup({ file, size }: BackupFile): Promise<boolean> {
  return size % snapshotBlockBytes === snapshotDigestBytes && isSnapshotBlock(await file.read(0, snapshotBlockBytes));
}

/** Checks the whole file. Throws AppError `backup.damaged` or `state.bad-dump`. */
export async function readDumpStatus(backup: BackupFile, secrets: Secrets): Promise<BackupStatus> {
  const frames = new DumpFrames();
  let hash = 0;
  let keys = 0;
  let revision = 0;
  const onPart = (part: storepb.DumpPart): void => {
    revision = part.head?.meta?.revision ?? revision;
    keys += part.current.length;
  };
  await readDump(backup, secrets, (bytes) => {
    hash = crc32c(bytes, hash);
    frames.push(bytes, onPart);
  });
  if (!frames.complete) throw damagedBackup(backup.path, "it is incomplete");
  return { hash: hash.toString(16).padStart(8, "0"), revision, totalKey: keys, totalSize: backup.size, version: "" };
}

/** Gives every byte of the dump to `onBytes` and checks the digest. */
export function readDump(backup: BackupFile, secrets: Secrets, onBytes: (bytes: Uint8Array) => void): Promise<void> {
  return checkDigest(backup, secrets, (bytes, offset) =>
    onBytes(bytes.subarray(Math.max(snapshotBlockBytes - offset, 0))),
  );
}
