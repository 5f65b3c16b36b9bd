// Gives the store its random ID, after its first start, a restore, or an upgrade from a release that had none. Two members
// may both propose one; every member then keeps the first (`adoptLineage`).
//
// In older data the members' IDs can differ: a member may have ignored the proposal while it was rolled back to a release
// without IDs, and kept its own. Therefore each member compares its ID with those of all others once after its start.
import { must, nextBackoffMs, toHex } from "@keelson/base";
import { RpcError, type RpcRegistration, rpcStatus, unary } from "@keelson/ports";
import type { PeerChannels } from "@keelson/replication";
import { storepb } from "@keelson/wire";
import { proposedFirstRevision } from "./first-revision.ts";
import { lineageCompareMaxMs, lineageCompareMinMs, lineageIdRetryMs } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

const idBytes = 16;

/** Runs until all members are known to have the same ID, or this one stops. */
export function agreeOnLineageId(node: StoreNode, peers: PeerChannels): void {
  const { state, group, options } = node;
  options.scope.run("lineage-id", async (scope) => {
    for (let backoffMs = 0; !scope.stopped;) {
      try {
        if (group.leader !== undefined && state.lineage.id === "") await drawId(node);
        else if (group.leader !== undefined && (await reconcile(node, peers))) return;
      } catch (error) {
        // There is no quorum yet, or a member is down or of a release that does not answer.
        if (!(error instanceof RpcError)) throw error;
      }
      const hasId = state.lineage.id !== "";
      if (hasId) backoffMs = nextBackoffMs(backoffMs, lineageCompareMinMs, lineageCompareMaxMs);
      await scope.sleep(hasId ? backoffMs : lineageIdRetryMs);
    }
  });
}

/** Tells other members this one's lineage. It is the call by which a backup learns it, without any revisions. */
export function peerLineageService(started: () => StoreNode | undefined): RpcRegistration {
  return unary(storepb.Backup.ReadLog, async () => {
    const node = started();
    if (node === undefined) throw new RpcError(rpcStatus.unavailable, "the member is starting");
    await node.barrier.wait();
    return { clusterId: node.options.raft.clusterId, lineage: node.state.lineage };
  });
}

async function drawId(node: StoreNode): Promise<void> {
  const { state, barrier, proposer, options } = node;
  // A member that joins, or replays its log, must first learn the ID that the store has already.
  await barrier.wait();
  const { lineage } = state;
  const firstRevision = lineage.awaitsFirstRevision ? proposedFirstRevision(node) : lineage.firstRevision;
  if (lineage.id !== "" || firstRevision === undefined) return;
  await proposer.propose({ lineage: { ...lineage, firstRevision, id: toHex(options.entropy.bytes(idBytes)) } });
}

/** Resolves with whether all members have the same ID. If they differ, it proposes one. */
async function reconcile(node: StoreNode, peers: PeerChannels): Promise<boolean> {
  const { state, group, barrier, proposer } = node;
  await barrier.wait();
  const own = state.lineage;
  const { members, memberId } = group.status();
  const others = members.filter(({ id }) => id !== memberId);
  const all = [own, ...(await Promise.all(others.map(({ id }) => askLineage(node, { peers, id }))))];
  if (all.some(({ id }) => id === "")) return false;
  if (all.every(({ id }) => id === own.id)) return true;
  // The answers may differ only because a proposal was applied between them.
  await barrier.wait();
  if (state.lineage === own) await proposer.propose({ lineage: mergeLineages(all) });
  return false;
}

async function askLineage(
  { options, requestTimeoutMs }: StoreNode,
  { peers, id }: { readonly peers: PeerChannels; readonly id: bigint },
): Promise<storepb.Lineage> {
  const channel = peers.connect(id);
  const forget = options.scope.onStop(() => channel?.close());
  try {
    const answer = await channel?.unary(storepb.Backup.ReadLog, {}, { timeoutMs: requestTimeoutMs });
    if (answer?.lineage !== undefined && answer.clusterId === options.raft.clusterId) return answer.lineage;
    throw new RpcError(rpcStatus.unavailable, "the member is not at its address");
  } finally {
    forget();
    channel?.close();
  }
}

/**
 * The lineage of most members, whichever member computes it. The other IDs become ancestors, because the store's backup
 * may carry any of them, and a shipper of any release goes on at the location of an ancestor.
 */
export function mergeLineages(all: readonly storepb.Lineage[]): storepb.Lineage {
  const votesFor = ({ id }: storepb.Lineage): number => all.filter((other) => other.id === id).length;
  const ranked = all.toSorted((a, b) => votesFor(b) - votesFor(a) || (a.id < b.id ? -1 : 1));
  const winner = must(ranked[0], "a store has a member");
  const ids = new Set(ranked.flatMap(({ id, ancestors }) => [id, ...ancestors]));
  ids.delete(winner.id);
  return { ...winner, ancestors: [...ids] };
}
