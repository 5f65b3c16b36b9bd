// Turns the data directory of a stopped member into that of the only member of a new store, for `--take-over` and
// `--force-new-cluster`. The member restores its own snapshot in place, so the result is that of any restore: see
// `beginHistory`. The cluster ID is new and random, so every old member fails its handshake, and so does a second member
// that was converted too.
//
//   1. Prepare: apply the log, archive it, and write the snapshot. The directory is still the old member's.
//   2. Decide: write the new identity to a file of its own.
//   3. Convert: replace the database, the archive's labels and the WAL. Each of these can be repeated.
//   4. Rename the new identity over the old one.
//
// A start that finds the file of step 2 goes on with step 3, with or without a flag.
import { Archive, archiveDirectory, type ArchiveOptions, relabelArchive, segmentChunks } from "@keelson/archive";
import { must, toHex } from "@keelson/base";
import { clockWaitMs, recoveryRevision, type StoreState } from "@keelson/etcd";
import { type CommittedEntry, memberIdFrom, removeLog } from "@keelson/replication";
import type { StoreConfig } from "../config.ts";
import { readIdentity } from "../identity.ts";
import { recoveryRevisionBump } from "../limits.ts";
import { RevisionTimes } from "../member/archive/revision-times.ts";
import { Sealer } from "../member/archive/sealer.ts";
import { loadDatabase, withBackup, writeFirstLog } from "../member/backup-file.ts";
import { identityFile, type StoreIdentity, writeIdentity } from "../member/store-identity.ts";
import { databaseVersion } from "../version.ts";
import type { StoreWorld } from "../world.ts";
import type { PeerAccess } from "./survivors.ts";

export const snapshotFile = "takeover.db";
export const nextIdentityFile = "takeover.json";

export type Recovery = StoreWorld & {
  readonly config: StoreConfig;
  /** The identity that the data directory has now. */
  readonly identity: StoreIdentity;
  readonly peers: PeerAccess;
};

/** Call it while the member can still return to its store. Throws AppError `store.wrong-clock`. */
export function requireClockAhead({ clock, config, lastWrittenMs }: Recovery, { revision }: StoreState): void {
  const nowMs = clock.wallMs() + clockWaitMs(revision, clock.wallMs());
  const reading = { nowMs, writtenMs: lastWrittenMs?.(config.dataDir), isIgnored: config.ignoresClock };
  recoveryRevision(revision, reading, recoveryRevisionBump);
}

/** Steps 1 and 2. `entries` are those of the log that the new store keeps and `state` has yet to apply. */
export async function prepareConversion(
  recovery: Recovery,
  state: StoreState,
  entries: readonly CommittedEntry[],
): Promise<void> {
  state.applyBatch(entries);
  await state.flush();
  await sealHistory(recovery, state);
  await writeSnapshot(recovery, state);
  await decide(recovery);
}

/** Step 3. Resolves with the new identity. */
export async function convert(recovery: Recovery, state: StoreState): Promise<StoreIdentity> {
  const { clock, disk, config } = recovery;
  const { dataDir, walDir } = config;
  const next = soleMember(config, await readIdentity(disk, `${dataDir}/${nextIdentityFile}`));
  await new Promise<void>((resolve) => void clock.after(clockWaitMs(state.revision, clock.wallMs()), resolve));
  // A repeated attempt reads the clock again, because another member may have gone on in the meantime.
  const reading = { nowMs: clock.wallMs(), isIgnored: config.ignoresClock };
  await withBackup(recovery, `${dataDir}/${snapshotFile}`, (snapshot) =>
    loadDatabase(state, snapshot, { bumpRevision: recoveryRevisionBump, markCompacted: true, clock: reading }),
  );
  await state.flush();
  if (await disk.exists(`${dataDir}/${archiveDirectory}`)) await adoptHistory(recovery, next, state);
  await removeLog(disk, walDir);
  const walSegmentBytes = recovery.simulation?.raft.walSegmentBytes;
  await writeFirstLog({ ...recovery, walSegmentBytes }, { directory: walDir, identity: next });
  return next;
}

/** Step 4. */
export async function completeConversion({ disk, config: { dataDir } }: Recovery): Promise<void> {
  await disk.rename(`${dataDir}/${nextIdentityFile}`, `${dataDir}/${identityFile}`);
  await disk.syncDirectory(dataDir);
}

/** The new database begins compacted, so a revision that only the old one has would be lost to the history. */
async function sealHistory(recovery: Recovery, state: StoreState): Promise<void> {
  const { clock, config, identity } = recovery;
  const settings = config.archive;
  if (settings === undefined) return;
  const options = archiveOptions(recovery, identity);
  await withArchive(options, state, (archive) => {
    const parts = { ...options, archive, settings, state, clock, diskSpace: () => undefined };
    return new Sealer(parts, new RevisionTimes(clock, state.revision)).sealAll();
  });
}

async function writeSnapshot({ disk, config }: Recovery, state: StoreState): Promise<void> {
  const file = await disk.open(`${config.dataDir}/${snapshotFile}`, { create: true });
  try {
    await file.truncate(0);
    let offset = 0;
    for (const chunk of state.database(databaseVersion).chunks) {
      if (chunk.length > 0) await file.write(chunk, offset);
      offset += chunk.length;
    }
    await file.datasync();
  } finally {
    await file.close();
  }
  await disk.syncDirectory(config.dataDir);
}

function decide({ disk, config, entropy }: Recovery): Promise<void> {
  const randomId = (): bigint => memberIdFrom(BigInt(`0x${toHex(entropy.bytes(8))}`), "member");
  const next = soleMember(config, { clusterId: randomId(), memberId: randomId() });
  return writeIdentity(disk, `${config.dataDir}/${nextIdentityFile}`, next);
}

async function adoptHistory(recovery: Recovery, next: StoreIdentity, state: StoreState): Promise<void> {
  await relabelArchive(archiveOptions(recovery, recovery.identity), next.clusterId);
  const options = archiveOptions(recovery, next);
  await withArchive(options, state, async (archive) => {
    // An empty segment says that nothing changed in the revisions that were skipped. An earlier attempt may have added one.
    const after = Math.max(state.lineage.parentRevision, archive.segments.at(-1)?.summary.last ?? 0);
    if (after < state.revision) await archive.add(segmentChunks([], { ...options, after, last: state.revision }));
  });
}

/** It is `isForced`, so that it starts with the member's flags, which still name the old members. */
function soleMember(config: StoreConfig, ids: Pick<StoreIdentity, "clusterId" | "memberId">): StoreIdentity {
  const self = { id: ids.memberId, name: "", peerUrls: config.advertisePeerUrls, clientUrls: [], isLearner: false };
  return { ...ids, name: config.name, initialMembers: [self], initialConfIndex: 0, isForced: true };
}

function archiveOptions({ disk, compression, config }: Recovery, { clusterId }: StoreIdentity): ArchiveOptions {
  const directory = `${config.dataDir}/${archiveDirectory}`;
  return { disk, directory, clusterId, compression: must(compression, "a store with an archive can compress") };
}

async function withArchive(
  options: ArchiveOptions,
  { revision }: StoreState,
  use: (archive: Archive) => Promise<unknown>,
): Promise<void> {
  const archive = new Archive(options);
  try {
    await archive.open(revision);
    await use(archive);
  } finally {
    await archive.close();
  }
}
