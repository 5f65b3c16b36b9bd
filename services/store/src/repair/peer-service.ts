// keelson.store.v1.PeerRepair on a running member: what it does for a peer that repairs itself.
import { AppError, messageOf } from "@keelson/base";
import { DamageError, RpcError, type RpcRegistration, rpcStatus, unary } from "@keelson/ports";
import { describeCluster, type LoggedEntry, type Member, parseStoreUrl } from "@keelson/replication";
import type { StoreState } from "@keelson/etcd";
import { storepb } from "@keelson/wire";
import type { StoreNode } from "../member/store-node.ts";
import type { PeerNetwork } from "../peer-network.ts";
import { unlessSilent } from "../recovery/survivors.ts";
import { peerAnswerMs } from "./limits.ts";
import { atPeer } from "./repair-parts.ts";
import type { ValueRepairs } from "./value-repairs.ts";

const { PeerRepair } = storepb;

export type PeerServiceOptions = {
  readonly clusterId: bigint;
  /** `--initial-cluster-token`. */
  readonly token: string;
  readonly network: PeerNetwork;
  readonly values: Pick<ValueRepairs, "tolerating">;
  /** Undefined while the member starts. */
  readonly started: () => StoreNode | undefined;
};

export function peerRepairService(options: PeerServiceOptions): RpcRegistration[] {
  const { clusterId, started } = options;
  const nodeOf = (request: { readonly clusterId: bigint }): StoreNode => {
    requireCluster(request, clusterId);
    const node = started();
    if (node === undefined) throw new RpcError(rpcStatus.unavailable, "the member is starting");
    return node;
  };
  return [
    unary(PeerRepair.Identify, async () => ({ token: options.token })),
    unary(PeerRepair.Rejoin, async (request) => {
      await replace(nodeOf(request), request, options);
      return {};
    }),
    unary(PeerRepair.SendSnapshot, async (request) => {
      const { barrier, group } = nodeOf(request);
      await barrier.wait(); // so that the receiver's state does not go back
      group.sendSnapshot(request.to);
      return {};
    }),
    readValueService(clusterId, (name) => options.values.tolerating(() => started()?.state.values.read(name))),
    readEntryService(clusterId, (index) => nodeOf({ clusterId }).group.entryAt(index)),
  ];
}

export function readValueService(clusterId: bigint, read: StoreState["values"]["read"]): RpcRegistration {
  return unary(PeerRepair.ReadValue, async (request) => {
    requireCluster(request, clusterId);
    try {
      const value = read(request);
      if (value !== undefined) return { value };
    } catch (error) {
      if (!(error instanceof DamageError)) throw error;
    }
    throw new RpcError(rpcStatus.notFound, "this member has no sound copy of the value");
  });
}

export function readEntryService(
  clusterId: bigint,
  entryAt: (index: number) => LoggedEntry | undefined,
): RpcRegistration {
  return unary(PeerRepair.ReadEntry, async (request) => {
    requireCluster(request, clusterId);
    const entry = entryAt(request.anchorIndex)?.term === request.anchorTerm ? entryAt(request.index) : undefined;
    if (entry === undefined) throw new RpcError(rpcStatus.notFound, "this member has no sound copy of the entry");
    return { term: entry.term, kind: entry.entryKind, data: entry.data };
  });
}

function requireCluster(request: { readonly clusterId: bigint }, clusterId: bigint): void {
  if (request.clusterId !== clusterId) throw new RpcError(rpcStatus.failedPrecondition, "cluster id mismatch");
}

async function replace(node: StoreNode, request: storepb.RejoinRequest, options: PeerServiceOptions): Promise<void> {
  const { group, barrier } = node;
  const { lostId, id, peerUrls, isLearner } = request;
  if (id === 0n || peerUrls.length === 0 || peerUrls.some((url) => parseStoreUrl(url) === undefined))
    throw new RpcError(rpcStatus.invalidArgument, "a member needs an ID and peer URLs");
  await barrier.wait();
  const { members } = group.status();
  if (members.some((member) => member.id === id)) return;
  const lost = members.find((member) => member.id === lostId);
  if (lost === undefined ? !isLearner : lost.isLearner !== isLearner)
    throw new RpcError(rpcStatus.aborted, "the membership has changed");
  const by = { id, name: "", peerUrls: peerUrls.toSorted(), clientUrls: [], isLearner };
  await requireAddress(node, { lost: lost ?? by, id, network: options.network });
  try {
    // A joint change makes voters, and a learner needs none.
    if (isLearner && lost !== undefined) await group.proposeMemberChange({ kind: "remove", id: lostId });
    await group.proposeMemberChange(isLearner ? { kind: "add", member: by } : { kind: "replace", id: lostId, by });
  } catch (error) {
    throw error instanceof AppError ? new RpcError(rpcStatus.unavailable, messageOf(error)) : error;
  }
}

/**
 * Silence does not prove that a member is gone: it may be paused, cut off or restarting, while a second process with its
 * flags runs elsewhere. So the process that asks must be the one that answers at the member's address.
 */
async function requireAddress(
  { options }: StoreNode,
  { lost, id, network }: { readonly lost: Member; readonly id: bigint; readonly network: PeerNetwork },
): Promise<void> {
  const urls = network.access.addresses.urlsOf({ name: lost.name, urls: lost.peerUrls });
  const isRunning = async (url: string): Promise<boolean> => {
    const description = await describeCluster({ ...network.access, url }).catch(unlessSilent);
    return description?.clusterId === options.raft.clusterId;
  };
  const idAt = async (url: string): Promise<bigint | undefined> => {
    const asking = atPeer({ network, scope: options.scope }, url, (peer) =>
      peer.unary(PeerRepair.Identify, {}, { timeoutMs: peerAnswerMs }),
    );
    return (await asking.catch(unlessSilent))?.id;
  };
  const isAsker = (await Promise.all(urls.map(idAt))).includes(id);
  const isConnected = options.transport.reaches?.(lost.id) === true;
  if (isAsker && !isConnected) return;
  if (isConnected && (await Promise.all(urls.map(isRunning))).includes(true))
    throw new RpcError(rpcStatus.alreadyExists, "the member is running");
  throw new RpcError(rpcStatus.unavailable, `the process that asks does not answer at ${urls.join(", ")}`);
}
