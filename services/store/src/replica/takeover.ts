// `--take-over`: before it starts, a replica restores its own snapshot in place, as the only member of a new store. As
// after any restore, the lineage is new and the revision jumps, so watchers list again. The cluster ID is new and random,
// so every old member fails its handshake, and so does a second replica that took over too.
//
//   1. Prepare: apply the committed log, archive it, and write the snapshot. The directory is still a replica's.
//   2. Decide: write the new identity to a file of its own.
//   3. Convert: replace the database, the archive's labels and the WAL. Each of these can be repeated.
//   4. Rename the new identity over the old one.
//
// A start that finds the file of step 2 goes on with step 3, with or without the flag.
import { Archive, archiveDirectory, type ArchiveOptions, segmentChunks } from "@keelson/archive";
import { relabelArchive } from "@keelson/archive/internal";
import { AppError, formatDuration, must, toHex } from "@keelson/base";
import { createStoreState, type StoreState } from "@keelson/etcd";
import type { Clock, Compression, Disk, Entropy, OrderedStorage, Secrets, Telemetry } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import { isReplicaId, memberIdFrom, readStoppedMember, removeLog } from "@keelson/replication/internal";
import type { StoreConfig } from "../config.ts";
import { readIdentity } from "../identity.ts";
import { takeoverRevisionBump } from "../limits.ts";
import { RevisionTimes } from "../member/archive/revision-times.ts";
import { Sealer } from "../member/archive/sealer.ts";
import { loadDatabase, withBackup, writeFirstLog } from "../member/backup-file.ts";
import { identityFile, type StoreIdentity, writeIdentity } from "../member/store-identity.ts";
import { databaseVersion } from "../version.ts";
import { progressFile, readProgress } from "./lag.ts";
import { findSurvivors, type PeerAccess } from "./survivors.ts";

const snapshotFile = "takeover.db";
const nextIdentityFile = "takeover.json";
const refusalFile = "takeover.refused";

export type Takeover = {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly secrets: Secrets;
  readonly disk: Disk;
  readonly compression?: Compression;
  readonly telemetry: Telemetry;
  readonly config: StoreConfig;
  /** The identity that the data directory has now. */
  readonly identity: StoreIdentity;
  readonly peers: PeerAccess;
  readonly walSegmentBytes: number | undefined;
  readonly openStorage: (directory: string) => Promise<OrderedStorage>;
};

/** Resolves with the identity to start with. Throws AppError `store.cannot-take-over`, and those of the disk. */
export async function takeOverIfDue(takeover: Takeover): Promise<StoreIdentity> {
  const { disk, config, identity, telemetry } = takeover;
  const isAsked = config.takesOver === true;
  if (!isReplicaId(identity.memberId)) {
    if (isAsked && identity.isForced !== true)
      throw refusal("this member is not a replica; a voter goes on alone with --force-new-cluster");
    if (isAsked) telemetry.logger.log("warn", "--take-over has no effect: this member is not a replica any more");
    // A crash just after step 4 leaves these behind.
    if (identity.isForced === true) await removeFiles(takeover, [snapshotFile, progressFile]);
    return identity;
  }
  const isDecided = await disk.exists(`${config.dataDir}/${nextIdentityFile}`);
  if (!isAsked && !isDecided) {
    await removeFiles(takeover, [snapshotFile, refusalFile]);
    return identity;
  }
  const storage = await takeover.openStorage(`${config.dataDir}/data`);
  try {
    const state = createStoreState({ storage });
    if (!isDecided) {
      await prepare(takeover, state);
      await decide(takeover);
    }
    return await convert(takeover, state);
  } finally {
    await storage.close();
  }
}

async function prepare(takeover: Takeover, state: StoreState): Promise<void> {
  const { clock, disk, config, identity, telemetry } = takeover;
  // A service manager repeats a start that has failed. It must not succeed days later, when the link fails for a moment.
  const refusalPath = `${config.dataDir}/${refusalFile}`;
  if (await disk.exists(refusalPath))
    throw refusal("the previous attempt found the store running; start once without the flag before you try again");
  const progress = await readProgress(disk, config.dataDir);
  if (progress === undefined) throw refusal("this replica has never caught up; restore a backup instead");
  const { committed, ...membership } = await readStoppedMember({
    disk,
    directory: config.walDir,
    owner: identity,
    appliedIndex: state.appliedIndex,
    knownCommitIndex: progress.appliedIndex,
  });
  telemetry.logger.log("warn", "a takeover keeps the writes that were acknowledged before this time", {
    completeAt: new Date(progress.completeAtMs).toISOString(),
    age: formatDuration(Math.max(0, Math.ceil(clock.wallMs() - progress.completeAtMs))),
  });
  const { urls, hasQuorum } = await findSurvivors(takeover.peers, { ...identity, ...membership });
  if (hasQuorum) {
    await writeAtomically(disk, { path: refusalPath, text: `${urls.join("\n")}\n` });
    throw refusal(`the store still has a quorum, and answers at ${urls.join(", ")}; start without the flag`);
  }
  if (urls.length > 0)
    telemetry.logger.log("warn", "members of the old store still run, and may have later writes; stop them", { urls });
  state.applyBatch(committed);
  await state.flush();
  await sealHistory(takeover, state);
  await writeSnapshot(takeover, state);
}

/** The new database begins compacted, so a revision that only the old one has would be lost to the history. */
async function sealHistory(takeover: Takeover, state: StoreState): Promise<void> {
  const { clock, config, identity } = takeover;
  const settings = config.archive;
  if (settings === undefined) return;
  const options = archiveOptions(takeover, identity);
  await withArchive(options, state, (archive) => {
    const parts = { ...options, archive, settings, state, clock, diskSpace: () => undefined };
    return new Sealer(parts, new RevisionTimes(clock, state.revision)).sealAll();
  });
}

async function writeSnapshot({ disk, config }: Takeover, state: StoreState): Promise<void> {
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

function decide({ disk, config, entropy }: Takeover): Promise<void> {
  const randomId = (): bigint => memberIdFrom(BigInt(`0x${toHex(entropy.bytes(8))}`), "member");
  const next = soleMember(config, { clusterId: randomId(), memberId: randomId() });
  return writeIdentity(disk, `${config.dataDir}/${nextIdentityFile}`, next);
}

async function convert(takeover: Takeover, state: StoreState): Promise<StoreIdentity> {
  const { disk, config, telemetry, walSegmentBytes: segmentBytes } = takeover;
  const { dataDir, walDir } = config;
  const next = soleMember(config, await readIdentity(disk, `${dataDir}/${nextIdentityFile}`));
  await withBackup(takeover, `${dataDir}/${snapshotFile}`, (snapshot) =>
    loadDatabase(state, snapshot, { bumpRevision: takeoverRevisionBump, markCompacted: true }),
  );
  await state.flush();
  if (await disk.exists(`${dataDir}/${archiveDirectory}`)) await adoptHistory(takeover, next, state);
  await removeLog(disk, walDir);
  await writeFirstLog(takeover, { directory: walDir, identity: next, segmentBytes });
  await disk.rename(`${dataDir}/${nextIdentityFile}`, `${dataDir}/${identityFile}`);
  await disk.syncDirectory(dataDir);
  await removeFiles(takeover, [snapshotFile, progressFile]);
  telemetry.logger.log("warn", "took over: this member is now the only one of a new store", {
    lastOldRevision: state.lineage.parentRevision,
    revision: state.revision,
  });
  return next;
}

async function adoptHistory(takeover: Takeover, next: StoreIdentity, state: StoreState): Promise<void> {
  await relabelArchive(archiveOptions(takeover, takeover.identity), next.clusterId);
  const options = archiveOptions(takeover, next);
  // An empty segment says that nothing changed in the revisions that were skipped.
  const jump = segmentChunks([], { ...options, after: state.lineage.parentRevision, last: state.revision });
  await withArchive(options, state, (archive) => archive.add(jump));
}

/** It is `isForced`, so that it starts with the replica's flags, which still name the old members. */
function soleMember(config: StoreConfig, ids: Pick<StoreIdentity, "clusterId" | "memberId">): StoreIdentity {
  const self = { id: ids.memberId, name: "", peerUrls: config.advertisePeerUrls, clientUrls: [], isLearner: false };
  return { ...ids, name: config.name, initialMembers: [self], initialConfIndex: 0, isForced: true };
}

function archiveOptions({ disk, compression, config }: Takeover, { clusterId }: StoreIdentity): ArchiveOptions {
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

async function removeFiles({ disk, config }: Takeover, names: readonly string[]): Promise<void> {
  for (const name of names) await disk.remove(`${config.dataDir}/${name}`);
}

function refusal(reason: string): AppError {
  return new AppError("store.cannot-take-over", `--take-over: ${reason}`);
}
