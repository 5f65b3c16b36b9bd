// Writes a backup to a storage, verifies it there, and applies retention.
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { AppError } from "@keelson/base";
import { type ArchiveOptions, readBackup, writeArchive } from "./archive.ts";
import type { Chunks } from "./chunks.ts";
import { damaged } from "./errors.ts";
import { type BackupName, clusterTag, compareAge, formatName, machineTag, parseName, timeTag } from "./names.ts";
import { type BackupStorage, listBackups } from "./storage.ts";

export type BackupContents = {
  readonly snapshot: Chunks;
  /** Undefined for a plain snapshot. */
  readonly archive: ArchiveOptions | undefined;
};

export type BackupOrigin = {
  readonly clusterId: string;
  readonly generation: number;
  readonly machine: string;
  readonly kind: BackupName["kind"];
  readonly now: Date;
};

/** Resolves with the size, after the stored bytes were read back, decrypted and checked. */
export async function saveBackup(storage: BackupStorage, file: string, contents: BackupContents): Promise<number> {
  const { snapshot, archive } = contents;
  let bytes = 0;
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const chunk of archive === undefined ? snapshot : writeArchive(snapshot, archive)) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  const options = { name: storage.locate(file), passphrase: archive?.passphrase };
  await storage.write(file, counted(), (stored) => readBackup(stored, options));
  return bytes;
}

/** The name that sorts after all that the storage holds of this cluster and generation. */
export async function nextName(
  storage: BackupStorage,
  origin: BackupOrigin,
  isEncrypted: boolean,
): Promise<BackupName> {
  const { generation, kind } = origin;
  const cluster = clusterTag(origin.clusterId);
  const own = (await listBackups(storage)).filter((backup) => backup.cluster === cluster);
  const sequence = own.reduce((highest, backup) => Math.max(highest, backup.sequence), 0) + 1;
  return {
    cluster,
    generation,
    sequence,
    time: timeTag(origin.now),
    machine: machineTag(origin.machine),
    kind,
    isEncrypted,
  };
}

export type Retention = {
  /** At least 1; the new backup counts. */
  readonly keep: number;
  /** Each machine counts and removes its own backups only, since a directory may be shared. */
  readonly isPerMachine: boolean;
};

/**
 * Removes the scheduled backups of `newest`'s cluster beyond `keep`, and what their interrupted writers left. Call it only after
 * `newest` was verified. Throws AppError `backup.superseded` when a restore from this storage would not choose `newest`.
 */
export async function applyRetention(storage: BackupStorage, newest: BackupName, retention: Retention): Promise<void> {
  const isOurs = (name: BackupName): boolean =>
    name.cluster === newest.cluster &&
    name.kind === "scheduled" &&
    (!retention.isPerMachine || name.machine === newest.machine);
  const backups = await listBackups(storage);
  const older = backups.filter((backup) => isOurs(backup) && compareAge(backup, newest) < 0);
  const surplus = Math.max(0, older.length - (retention.keep - 1));
  for (const { file } of older.slice(0, surplus)) await storage.remove(file);
  for (const { file, discard } of await storage.listUnfinished()) {
    const name = parseName(file);
    if (name !== undefined && isOurs(name) && compareAge(name, newest) <= 0) await discard();
  }
  const later = backups.find(({ cluster, generation }) => cluster === newest.cluster && generation > newest.generation);
  if (later === undefined) return;
  throw new AppError(
    "backup.superseded",
    `${later.file} is from a later restore of this cluster, and a restore would prefer it to ${formatName(newest)}; use another location`,
  );
}

/** Proves that files can be listed, written, read and removed. */
export async function probeStorage(storage: BackupStorage): Promise<void> {
  const file = `keelson-probe-${randomBytes(8).toString("hex")}`;
  const bytes = randomBytes(64);
  // Listing comes first: some services create a missing bucket on the first write.
  await storage.list();
  await storage.listUnfinished();
  await storage.write(file, Readable.from([bytes]), async (stored) => {
    if (!bytes.equals(await buffer(stored))) throw damaged(storage.locate(file), "it reads back differently");
  });
  await storage.remove(file);
}
