// Decides, before a member starts, whether it goes on alone: a replica with `--take-over`, or any member with
// `--force-new-cluster`. The two differ in what they refuse. `convert-member.ts` does
// the rest for both.
import { AppError, formatDuration } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import { writeAtomically } from "@keelson/process";
import { type CommittedEntry, isReplicaId, readStoppedMember } from "@keelson/replication";
import { openState } from "../member/open-state.ts";
import type { StoreIdentity } from "../member/store-identity.ts";
import { progressFile, readProgress } from "../replica/lag.ts";
import {
  completeConversion,
  convert,
  nextIdentityFile,
  prepareConversion,
  type Recovery,
  requireClockAhead,
  snapshotFile,
} from "./convert-member.ts";
import { findSurvivors, notAlone } from "./survivors.ts";

/** A takeover found the store running. */
const refusalFile = "takeover.refused";
/** The member may have applied entries that were never committed, so it can no longer return to its cluster. */
const forcingFile = "force-new-cluster.begun";

/**
 * Resolves with the identity to start with. Throws AppError `store.cannot-take-over`, `store.not-alone`, `store.no-data`,
 * `store.wrong-clock` and those of the disk.
 */
export async function recoverIfDue(recovery: Recovery): Promise<StoreIdentity> {
  const { config, identity, telemetry } = recovery;
  const isDecided = await hasFile(recovery, nextIdentityFile);
  const isForced = (await hasFile(recovery, forcingFile)) || config.forceNewCluster;
  if (!isDecided && !isForced && !takesOver(recovery)) {
    await removeFiles(recovery, [snapshotFile, refusalFile]);
    if (!isReplicaId(identity.memberId)) await removeFiles(recovery, [progressFile]);
    return identity;
  }
  const storage = await recovery.openStorage(`${config.dataDir}/data`);
  try {
    const state = await openState({ storage }, telemetry.logger);
    if (!isDecided) {
      const entries = isForced ? await entriesToForce(recovery, state) : await entriesToTakeOver(recovery, state);
      if (entries === undefined) return identity;
      await prepareConversion(recovery, state, entries);
    }
    const next = await convert(recovery, state);
    // A file that came back after a power cut would force the new store again, perhaps when it has other members.
    await removeFiles(recovery, [forcingFile]);
    await recovery.disk.syncDirectory(config.dataDir);
    await completeConversion(recovery);
    await removeFiles(recovery, [snapshotFile, progressFile, refusalFile]);
    const outcome = `${isForced ? "forced" : "took over"}: this member is now the only one of a new store`;
    telemetry.logger.log("warn", `${outcome}; remove the flag before its next start`, {
      lastOldRevision: state.lineage.parentRevision,
      revision: state.revision,
    });
    return next;
  } finally {
    await storage.close();
  }
}

function takesOver({ config, identity, telemetry }: Recovery): boolean {
  if (config.takesOver !== true) return false;
  if (isReplicaId(identity.memberId)) return true;
  if (identity.isForced !== true)
    throw cannotTakeOver("this member is not a replica; a voter goes on alone with --force-new-cluster");
  telemetry.logger.log("warn", "--take-over has no effect: this member is not a replica any more");
  return false;
}

/** A replica keeps its whole log too. After a crash it no longer knows how much of that was committed. */
async function entriesToTakeOver(recovery: Recovery, state: StoreState): Promise<readonly CommittedEntry[]> {
  const { clock, disk, config, identity, telemetry } = recovery;
  // A service manager repeats a start that has failed. It must not succeed days later, when the link fails for a moment.
  if (await hasFile(recovery, refusalFile))
    throw cannotTakeOver(
      "the previous attempt found the store running; start once without the flag before you try again",
    );
  const progress = await readProgress(disk, config.dataDir);
  if (progress === undefined) throw cannotTakeOver("this replica has never caught up; restore a backup instead");
  const { committed, ...membership } = await readLog(recovery, state);
  telemetry.logger.log("warn", "a takeover keeps the writes that were acknowledged before this time", {
    completeAt: new Date(progress.completeAtMs).toISOString(),
    age: formatDuration(Math.max(0, Math.ceil(clock.wallMs() - progress.completeAtMs))),
  });
  const { urls, hasQuorum, successorUrl } = await findSurvivors(recovery.peers, { ...identity, ...membership });
  if (hasQuorum || successorUrl !== undefined) {
    await writeFile(recovery, refusalFile, `${[...urls, successorUrl ?? []].flat().join("\n")}\n`);
    throw cannotTakeOver(
      successorUrl === undefined
        ? `the store still has a quorum, and answers at ${urls.join(", ")}; start without the flag`
        : alreadyRecovered(successorUrl),
    );
  }
  if (urls.length > 0)
    telemetry.logger.log("warn", "members of the old store still run, and may have later writes; stop them", { urls });
  requireClockAhead(recovery, state);
  await writeFile(recovery, forcingFile, "");
  return committed;
}

/**
 * A forced member keeps its whole log, because the lost members may have acknowledged entries without telling it that they
 * are committed. The only member of a store is converted too: its directory may be an old copy, or another member may have
 * been forced since. Resolves with undefined if there are no data.
 */
async function entriesToForce(recovery: Recovery, state: StoreState): Promise<readonly CommittedEntry[] | undefined> {
  const { identity, telemetry } = recovery;
  const { committed, members, confIndex } = await readLog(recovery, state);
  if (await hasFile(recovery, forcingFile)) return committed;
  const lastIndex = committed.at(-1)?.index ?? state.appliedIndex;
  if (lastIndex < identity.initialConfIndex)
    throw new AppError(
      "store.no-data",
      "--force-new-cluster: this member never caught up after it joined; force another member, or restore a backup",
    );
  if (lastIndex === 0) {
    telemetry.logger.log("warn", "--force-new-cluster has no effect: the data directory is empty");
    return undefined;
  }
  const { urls, successorUrl } = await findSurvivors(recovery.peers, { ...identity, members, confIndex });
  if (successorUrl !== undefined)
    throw new AppError("store.not-alone", `--force-new-cluster: ${alreadyRecovered(successorUrl)}`);
  const [url] = urls;
  if (url !== undefined) throw notAlone(url);
  requireClockAhead(recovery, state);
  await writeFile(recovery, forcingFile, "");
  return committed;
}

function readLog(
  { disk, config, identity }: Recovery,
  { appliedIndex }: StoreState,
): ReturnType<typeof readStoppedMember> {
  return readStoppedMember({
    disk,
    directory: config.walDir,
    owner: identity,
    appliedIndex,
  });
}

function hasFile({ disk, config }: Recovery, name: string): Promise<boolean> {
  return disk.exists(`${config.dataDir}/${name}`);
}

function writeFile({ disk, config }: Recovery, name: string, text: string): Promise<void> {
  return writeAtomically(disk, { path: `${config.dataDir}/${name}`, text });
}

async function removeFiles({ disk, config }: Recovery, names: readonly string[]): Promise<void> {
  for (const name of names) await disk.remove(`${config.dataDir}/${name}`);
}

function alreadyRecovered(url: string): string {
  return `a recovered store already runs at ${url}, the address of another member; to go on with this member's data instead, stop that store first`;
}

function cannotTakeOver(reason: string): AppError {
  return new AppError("store.cannot-take-over", `--take-over: ${reason}`);
}
