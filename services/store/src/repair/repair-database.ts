// Repairs the database of a member whose WAL is sound. The member keeps its ID, and votes and acknowledges throughout, so
// the cluster goes on even if another member is lost at the same time. It serves no client until it is done.
//
// It takes the first of these that works: fetch the damaged values; replay a WAL that has all entries; receive a snapshot.
import {
  createRaftGroup,
  type Member,
  type PeerChannels,
  type RaftGroup,
  readStoppedLog,
  type StoppedLog,
} from "@keelson/replication";
import { storepb } from "@keelson/wire";
import type { StoreIdentity } from "../member/store-identity.ts";
import { unlessSilent } from "../recovery/survivors.ts";
import { unrepairable } from "./damage-note.ts";
import { DamagedDatabase } from "./damaged-database.ts";
import { peerAnswerMs, snapshotAskMs, valuesBeforeSnapshotMs } from "./limits.ts";
import { readEntryService, readValueService } from "./peer-service.ts";
import { type RepairParts, untilDone } from "./repair-parts.ts";

export type DatabaseRepair = {
  readonly identity: StoreIdentity;
  readonly onFatal: (error: unknown) => void;
  /** Nothing can be done, and nothing was changed. */
  readonly giveUp: () => Promise<void>;
};

/** Resolves with false if the service stops first. Throws AppError if there is no repair. */
export async function repairDatabase(parts: RepairParts, repair: DatabaseRepair): Promise<boolean> {
  const { world, config, note } = parts;
  const { identity } = repair;
  const log = await readStoppedLog({ disk: world.disk, directory: config.walDir, owner: identity });
  const isAlone = log.members.every(({ id }) => id === identity.memberId);
  const database = new DamagedDatabase(parts);
  try {
    if (note.kind === "value" && (await database.findLostValues()) === 0) {
      await parts.record("value"); // it counts, or an error that no scrub finds would restart the member for ever
      return true;
    }
    if (!isAlone && (database.hasOnlyLostValues || log.startIndex > 0)) {
      const outcome = await fromPeers(parts, { ...repair, database, log });
      if (outcome !== "replay") return outcome === "repaired";
    }
    if (log.startIndex > 0) {
      await repair.giveUp();
      throw unrepairable(note, "there is no other member from which this one could be repaired. Restore a backup");
    }
    // The log may have grown meanwhile.
    await database.replay(
      (await readStoppedLog({ disk: world.disk, directory: config.walDir, owner: identity })).committed,
    );
    return true;
  } finally {
    await database.close();
  }
}

type Rebuild = DatabaseRepair & { readonly database: DamagedDatabase; readonly log: StoppedLog };

async function fromPeers(parts: RepairParts, rebuild: Rebuild): Promise<"repaired" | "replay" | "stopped"> {
  const { world, network } = parts;
  const { identity, database, log, onFatal } = rebuild;
  const scope = parts.scope.child("voter");
  let group: RaftGroup | undefined;
  const transport = network.transport(scope, [
    readValueService(identity.clusterId, (name) => database.readValue(name)),
    readEntryService(identity.clusterId, (index) => group?.entryAt(index)),
  ]);
  const voter = await createRaftGroup({
    ...world,
    scope,
    transport,
    stateMachine: database.standIn(log.startIndex, onFatal),
    config: { ...network.raftConfig(identity), autoPromote: false, isStateLost: true },
    onFatal,
    onRemoved: world.removed,
  });
  group = voter;
  const snapshots = new SnapshotRequests(voter, transport);
  let isReplayed = false;
  const attempt = async (forMs: number): Promise<string | undefined> => {
    const { installedIndex } = database;
    // The state must not be ahead of the log on disk.
    if (installedIndex !== undefined) return voter.status().appliedIndex >= installedIndex ? undefined : "its log";
    if (database.hasOnlyLostValues) {
      if (await database.fetchValues({ status: () => voter.status(), peers: transport })) {
        await parts.record("value");
        return undefined;
      }
      if (forMs < valuesBeforeSnapshotMs) return "a sound copy of a value";
    }
    if (database.isReceiving) return "the rest of a snapshot";
    isReplayed = log.startIndex === 0 && database.hasOnlyLostValues;
    if (isReplayed) return undefined;
    await snapshots.askWhenDue(forMs);
    return "a snapshot from a member whose database is sound";
  };
  try {
    if (!(await untilDone(parts, attempt))) return "stopped";
  } finally {
    await voter.stop();
    await scope.stop();
  }
  return isReplayed && database.installedIndex === undefined ? "replay" : "repaired";
}

/** Asks one member after the other, the leader first. One of release 0.8.0, or one that is damaged too, does not answer. */
class SnapshotRequests {
  readonly #group: RaftGroup;
  readonly #peers: PeerChannels;
  #asked = 0;
  #nextMs = 0;

  constructor(group: RaftGroup, peers: PeerChannels) {
    this.#group = group;
    this.#peers = peers;
  }

  async askWhenDue(nowMs: number): Promise<void> {
    const { clusterId, memberId, members, leader } = this.#group.status();
    if (leader === undefined || nowMs < this.#nextMs) return;
    const rank = ({ id, isLearner }: Member): number => (id === leader ? 0 : 1) + Number(isLearner);
    const order = members.filter(({ id }) => id !== memberId).toSorted((a, b) => rank(a) - rank(b));
    const sender = order[this.#asked++ % order.length];
    const channel = sender && this.#peers.connect(sender.id);
    const answer = await channel
      ?.unary(storepb.PeerRepair.SendSnapshot, { clusterId, to: memberId }, { timeoutMs: peerAnswerMs })
      .catch(unlessSilent)
      .finally(() => channel.close());
    if (answer !== undefined) this.#nextMs = nowMs + snapshotAskMs;
  }
}
