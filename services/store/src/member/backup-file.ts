// Verifies a backup, reports its status, and restores a member's data directory from it. Every member of the new
// cluster is restored from the same file with the same flags, so all start with the same state.
import { archiveDirectory, type ArchivedRevision, fillArchive } from "@keelson/archive";
import { AppError } from "@keelson/base";
import { createStoreState, type Rebirth, restoredPosition, type StoreState } from "@keelson/etcd";
import type { Clock, Compression, Disk, OrderedStorage, Secrets, Telemetry } from "@keelson/ports";
import { confOfMembers, encodeLogMark, openWal } from "@keelson/replication";
import type { storepb } from "@keelson/wire";
import { type BackupFile, type BackupStatus, damagedBackup } from "./backup-contract.ts";
import { checkDigest, databaseBytes, hasDigest, readStatusOfDatabase, runOnFile } from "./database-backup.ts";
import { isDumpBackup, readDump, readDumpStatus } from "./dump-backup.ts";
import { restoreFlushBytes } from "./limits.ts";
import { restoredClusterId } from "./member-ids.ts";
import { identityFile, writeIdentity, type StoreIdentity } from "./store-identity.ts";

export type BackupWorld = { readonly disk: Disk; readonly secrets: Secrets };

/** Checks the whole file. Throws AppError `backup.damaged` or `state.bad-dump`. */
export async function readBackupStatus(world: BackupWorld, path: string): Promise<BackupStatus> {
  return withBackup(world, path, async (backup) =>
    (await isDumpBackup(backup)) ? readDumpStatus(backup, world.secrets) : readStatusOfDatabase(backup, world.secrets),
  );
}

/** What a continuous backup adds to its snapshot. */
export type LaterChanges = {
  /** Replaces the snapshot's users and roles, unless it is undefined. */
  readonly auth: storepb.AuthDump | undefined;
  /** The store that the backup is of, and where the timelines at its location ended. */
  readonly parent?: storepb.Lineage | undefined;
  /** Keys that the result gets in addition. They need `markCompacted`. */
  readonly addedKeys?: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[] | undefined;
  /** Of the leases that keys may be attached to after the last revision. */
  readonly leaseTtlSeconds: ReadonlyMap<bigint, number>;
  /** The snapshot's revision. */
  readonly baseRevision: number;
  /** The last revision. */
  readonly revision: number;
  /** The member's archive gets the revisions after this one. */
  readonly historyAfter: number;
  /** Those after `after`, in order. */
  revisions(after: number): AsyncIterable<readonly ArchivedRevision[]>;
  /** For the archive. */
  readonly compression: Compression;
};

export type RestoreOptions = {
  /** It must be empty or absent, and so must `walDir`. */
  readonly dataDir: string;
  /** The default is `wal` in the data directory. */
  readonly walDir?: string | undefined;
  readonly identity: StoreIdentity;
  /**
   * Mixes the restored revisions into the cluster ID. The flags are often those of the old cluster, whose members would
   * otherwise take the restored ones for their peers.
   */
  readonly changesClusterId?: boolean;
  /** Takes the new revision from the clock instead of `bumpRevision`. All members must get the same time. */
  readonly clock?: Rebirth["clock"];
  /** Added to the backup's revision: more than any client can have seen after the backup was taken. */
  readonly bumpRevision: number;
  /** Marks everything up to the new revision as compacted, so that watchers of the old cluster must list again. */
  readonly markCompacted: boolean;
  /** Accepts a database whose digest is missing or wrong. */
  readonly skipHashCheck?: boolean;
  readonly later?: LaterChanges | undefined;
};

export type RestoreWorld = BackupWorld & {
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly openStorage: (directory: string) => OrderedStorage;
  /** Only the simulator sets it. */
  readonly walSegmentBytes?: number | undefined;
};

/** Makes a data directory. Resolves with the revision at which the new cluster begins. */
export async function restoreBackup(world: RestoreWorld, path: string, options: RestoreOptions): Promise<number> {
  const { disk } = world;
  const { dataDir, walDir = `${dataDir}/wal` } = options;
  for (const directory of [dataDir, walDir]) await requireEmpty(disk, directory, walDir);
  return withBackup(world, path, async (backup) => {
    const isDump = await isDumpBackup(backup);
    // Verify the file before creating anything.
    if (isDump) await readDumpStatus(backup, world.secrets);
    else await checkDatabase(backup, world.secrets, options.skipHashCheck === true);
    await disk.makeDirectory(dataDir);
    const storage = world.openStorage(`${dataDir}/data`);
    const state = createStoreState({ storage });
    if (isDump) await loadDump(state, backup, world.secrets, options);
    else await loadDatabase(state, backup, options);
    await state.flush();
    await storage.close();
    const identity = restoredIdentity(options, state.lineage);
    await restoreHistory(disk, { ...options, identity }, state.revision);
    await writeFirstLog(world, { directory: walDir, identity });
    await writeIdentity(disk, `${dataDir}/${identityFile}`, identity);
    return state.revision;
  });
}

/** A mount point counts as empty, and the WAL's may be inside the data directory. */
async function requireEmpty(disk: Disk, directory: string, walDir: string): Promise<void> {
  const names = (await disk.exists(directory)) ? await disk.list(directory) : [];
  const ignored = ["lost+found", "lock", ".gitignore"];
  if (names.some((name) => !ignored.includes(name) && `${directory}/${name}` !== walDir))
    throw new AppError("backup.directory-in-use", `the directory ${directory} exists, and is not empty`);
}

function restoredIdentity({ identity, changesClusterId }: RestoreOptions, lineage: storepb.Lineage): StoreIdentity {
  if (changesClusterId !== true) return identity;
  return { ...identity, clusterId: restoredClusterId(identity.clusterId, lineage) };
}

export async function withBackup<T>(
  { disk }: BackupWorld,
  path: string,
  read: (backup: BackupFile) => Promise<T>,
): Promise<T> {
  const file = await disk.open(path);
  try {
    return await read({ file, path, size: await file.size() });
  } finally {
    await file.close();
  }
}

/** Verifies the digest or, when that check is skipped, reads the whole database once. */
async function checkDatabase(backup: BackupFile, secrets: Secrets, skipHashCheck: boolean): Promise<void> {
  if (skipHashCheck) await readStatusOfDatabase({ ...backup, size: databaseBytes(backup) }, secrets);
  else if (hasDigest(backup)) await checkDigest(backup, secrets);
  else
    throw damagedBackup(
      backup.path,
      "it has no trailing SHA-256; for a database copied from a data directory, use --skip-hash-check",
    );
}

async function loadDump(
  state: StoreState,
  backup: BackupFile,
  secrets: Secrets,
  rebirth: RestoreOptions,
): Promise<void> {
  const loader = state.beginLoad({ rebirth });
  await readDump(backup, secrets, (bytes) => loader.push(bytes));
  loader.finish();
}

/** Replaces the state, in one write at the end. */
export async function loadDatabase(
  state: StoreState,
  backup: BackupFile,
  rebirth: Omit<RestoreOptions, "dataDir" | "identity">,
): Promise<void> {
  const loader = state.beginDatabaseLoad({ rebirth });
  const { later } = rebirth;
  let waiting = 0;
  const keepPace = (): Promise<void> | undefined => {
    waiting += loader.takeWritten();
    if (waiting < restoreFlushBytes) return undefined;
    waiting = 0;
    return state.flush(); // the disk may be slower than the reader
  };
  if (later?.auth !== undefined) loader.replaceAuth(later.auth);
  await runOnFile(backup, loader.read(databaseBytes(backup)), keepPace);
  if (later?.parent !== undefined) loader.replaceParent(later.parent);
  for (const [id, ttlSeconds] of later?.leaseTtlSeconds ?? []) loader.addLease(id, ttlSeconds);
  for await (const batch of later?.revisions(later.baseRevision) ?? []) {
    for (const { revision, events } of batch)
      loader.replay(
        revision,
        events.flatMap(({ kv }) => kv ?? []),
        events.flatMap(({ prevKv }) => prevKv ?? []),
      );
    await keepPace();
  }
  for (const { key, value } of later?.addedKeys ?? []) loader.addKey(key, value);
  loader.finish();
}

async function restoreHistory(disk: Disk, options: RestoreOptions, resumesAt: number): Promise<void> {
  const { dataDir, identity, later } = options;
  if (later === undefined || later.historyAfter >= later.revision) return;
  await fillArchive(
    { disk, compression: later.compression },
    {
      directory: `${dataDir}/${archiveDirectory}`,
      clusterId: identity.clusterId,
      after: later.historyAfter,
      revisions: later.revisions(later.historyAfter),
      resumesAt,
    },
  );
}

/** Writes a WAL that starts after the backup, so a member that joins later gets a snapshot, not an incomplete log. */
export async function writeFirstLog(
  world: Pick<RestoreWorld, "disk" | "clock" | "telemetry" | "walSegmentBytes">,
  { identity, directory }: { readonly directory: string; readonly identity: StoreIdentity },
): Promise<void> {
  const failed = Promise.withResolvers<never>();
  const { wal } = await openWal({
    ...world,
    directory,
    segmentBytes: world.walSegmentBytes,
    owner: identity,
    onFatal: failed.reject,
  });
  const members = identity.initialMembers;
  const { index, term } = restoredPosition;
  const data = encodeLogMark({ conf: confOfMembers(members), members, confIndex: index });
  const written = new Promise<void>((resolve) => {
    wal.append(
      [
        { kind: "hard-state", term, vote: 0n, commit: index },
        { kind: "restored", index, term, data },
      ],
      resolve,
    );
  });
  await Promise.race([written, failed.promise]);
  await wal.close();
}
