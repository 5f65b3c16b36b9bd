// Opens the log, restores the member from it, and starts the member.
import { createPrng, toHex } from "@keelson/base";
import { Raft } from "@keelson/raft";
import type { RaftGroup, RaftGroupOptions } from "./contract.ts";
import { restoreAlone } from "./force-new-cluster.ts";
import { isReluctant } from "./lost-state.ts";
import { checkQuorumTimeouts, tickMs } from "./limits.ts";
import { Handover } from "./handover.ts";
import { openPeerRecords } from "./peer-records.ts";
import { ProposalTracker } from "./proposal-tracker.ts";
import { ReadTracker } from "./read-tracker.ts";
import { requireStateMatchesLog, restoreMember } from "./restore.ts";
import { openWal } from "./wal-writer.ts";
import { Group } from "./raft-group.ts";

/**
 * Starts a member. Rejects with AppError `wal.damaged`, `wal.foreign` or `raft.state-mismatch` when the directory
 * cannot be used, `raft.data-lost` when its log is empty although a peer knows that it has run before, and with the
 * transport's error when it cannot listen.
 */
export async function createRaftGroup(options: RaftGroupOptions): Promise<RaftGroup> {
  const { config, disk, telemetry, stateMachine, entropy } = options;
  const owner = { clusterId: config.clusterId, memberId: config.memberId };
  const peerRecords = await openPeerRecords(disk, config.directory);
  const { recovered, wal } = await openWal({
    ...options,
    directory: config.directory,
    owner,
    segmentBytes: config.walSegmentBytes,
    judge: (log) => requireStateMatchesLog(log, stateMachine.appliedIndex),
  });
  const identity = new DataView(entropy.bytes(24).slice().buffer);
  const first = {
    members: config.initialMembers,
    confIndex: config.initialConfIndex ?? 0,
    incarnation: identity.getBigUint64(16) | 1n,
    keptIncarnation: peerRecords.own,
  };
  const restored =
    config.alone === true
      ? await restoreAlone(options, { recovered, wal }, first)
      : restoreMember(recovered, stateMachine.appliedIndex, first);
  if (restored.firstRecords.length > 0)
    await new Promise<void>((resolve) => wal.append(restored.firstRecords, resolve));
  await peerRecords.saveOwn(restored.incarnation);
  const electionMs = config.electionMs ?? 300;
  const raft = new Raft({
    id: config.memberId,
    timing: {
      heartbeatTicks: Math.max(1, Math.round((config.heartbeatMs ?? 50) / tickMs)),
      electionTicks: Math.max(2, Math.round(electionMs / tickMs)),
      successionTicks: 3,
      checkQuorumTimeouts,
    },
    prng: createPrng(toHex(entropy.bytes(16))),
    ...restored,
  });
  const bootId = identity.getBigUint64(0) | 1n;
  const leaderWaitMs = config.leaderWaitMs ?? 1_000 + 2 * electionMs;
  const proposals = new ProposalTracker(leaderWaitMs);
  const reads = new ReadTracker({ firstContext: identity.getBigUint64(8), retryMs: electionMs / 2, leaderWaitMs });
  const avoidsLeadership = isReluctant(config);
  const handover = new Handover({ raft, logger: telemetry.logger, electionMs, avoidsLeadership });
  const group = new Group({
    options,
    electionMs,
    bootId,
    raft,
    wal,
    peerRecords,
    proposals,
    reads,
    handover,
    ...restored,
  });
  try {
    await group.start();
  } catch (error) {
    await group.stop();
    throw error;
  }
  return group;
}
