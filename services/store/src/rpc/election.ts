// v3electionpb.Election: the leader is the oldest claim on a name.
import { equalBytes } from "@keelson/base";
import { RpcError, rpcStatus, streaming, unary, type RpcCallContext, type RpcRegistration } from "@keelson/ports";
import type { StoreNode } from "../member/store-node.ts";
import { type etcdserverpb, mvccpb, v3electionpb } from "@keelson/wire";
import { messageOf } from "./outcome.ts";
import { acquire, type Claim, claimRange, createdAt, firstClaim, recipeMethod, watchUntil } from "./recipe.ts";

const { Election } = v3electionpb;
type LeaderKey = v3electionpb.LeaderKey;

export function electionService(node: StoreNode): RpcRegistration[] {
  return [
    recipeMethod(Election.Campaign, async (request, context) => {
      const { name, value } = request;
      const leaderOf = ({ key, revision, lease }: Claim): LeaderKey => ({ name, key, rev: revision, lease });
      const onClaimed = async (own: Claim): Promise<void> => {
        if (own.existing !== undefined && !equalBytes(own.existing.value, value))
          await proclaim(node, leaderOf(own), value);
      };
      const own = await acquire(node, { ...request, onClaimed }, context);
      if (own === undefined) throw new RpcError(rpcStatus.unknown, "election: session is expired");
      return { header: node.headers.at(own.seenAt), leader: leaderOf(own) };
    }),
    recipeMethod(Election.Proclaim, async (request) => {
      const revision = await proclaim(node, required(request.leader), request.value);
      return { header: node.headers.at(revision) };
    }),
    unary(Election.Leader, async (request) => {
      await node.barrier.wait();
      const kv = firstClaim(node, claimRange(request.name));
      if (kv === undefined) throw new RpcError(rpcStatus.unknown, "election: no leader");
      return { header: node.headers.at(), kv };
    }),
    streaming(Election.Observe, async (requests, sink, context) => {
      sink.flushHeaders();
      for await (const request of requests) {
        await observe(node, request.name, context, (kv) => sink.send({ header: node.headers.at(), kv }));
      }
    }),
    recipeMethod(Election.Resign, async (request) => {
      const leader = required(request.leader);
      const revision = await ifMine(node, leader, { requestDeleteRange: { key: leader.key } });
      return { header: node.headers.at(revision) };
    }),
  ];
}

function required(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw new RpcError(rpcStatus.unknown, '"leader" field must be provided');
  return leader;
}

async function proclaim(node: StoreNode, leader: LeaderKey, value: Uint8Array): Promise<number> {
  const revision = await ifMine(node, leader, { requestPut: { key: leader.key, value, lease: leader.lease } });
  if (revision === undefined) throw new RpcError(rpcStatus.unknown, "election: not leader");
  return revision;
}

type Op = Parameters<typeof etcdserverpb.RequestOp.encode>[0];

/** Runs `op` if the leader's key is still the one it was elected with; the revision, or undefined if it is not. */
async function ifMine(node: StoreNode, leader: LeaderKey, op: Op): Promise<number | undefined> {
  const result = await node.proposer.propose({ txn: { compare: createdAt(leader.key, leader.rev), success: [op] } });
  return messageOf("txn", result).succeeded === true ? result.revision : undefined;
}

/** Reports the current leader and every later state of that key; then the next leader. Ends with the call. */
async function observe(
  node: StoreNode,
  name: Uint8Array,
  context: RpcCallContext,
  report: (kv: mvccpb.KeyValue) => void,
): Promise<void> {
  const claims = claimRange(name);
  while (!context.cancelled) {
    await node.barrier.wait();
    const leader = firstClaim(node, claims);
    const startRevision = node.state.revision + 1;
    if (leader === undefined) {
      await watchUntil(node, { ...claims, startRevision }, context, () => true);
      continue;
    }
    report(leader);
    await watchUntil(node, { key: leader.key, startRevision }, context, (event) => {
      if (event.type === mvccpb.EventType.DELETE) return true;
      if (event.kv !== undefined) report(event.kv);
      return false;
    });
  }
}
