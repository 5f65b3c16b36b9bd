// etcdserverpb.Cluster: listing and changing members. A change is one log entry, which the leader validates against the
// membership and the members' health just before it appends it.
import { unary, type RpcRegistration, type RpcCallContext } from "@keelson/ports";
import { loopErrors, raftFailure, toRpcError } from "../member/store-errors.ts";
import { replacedMember } from "../member/replaces-metadata.ts";
import { type Member, type MemberChange, memberIdFrom, parseStoreUrl } from "@keelson/replication";
import type { StoreNode } from "../member/store-node.ts";
import { etcdserverpb, storepb } from "@keelson/wire";

const { Cluster } = etcdserverpb;

export function clusterService(node: StoreNode): RpcRegistration[] {
  const { metrics } = node.options.telemetry;
  const promoted = metrics.counter("etcd_server_learner_promote_successes", "Successful learner promotions.");
  const notPromoted = metrics.counter("etcd_server_learner_promote_failures", "Failed learner promotions, by reason.");
  // Cluster responses carry no revision.
  const answer = (members: readonly Member[]) => ({
    header: node.headers.at(0),
    members: members.toSorted((a, b) => (a.id < b.id ? -1 : 1)).map(toWire),
  });
  return [
    unary(Cluster.MemberList, async (request) => {
      if (request.linearizable) await node.barrier.wait();
      return answer(node.group.status().members);
    }),
    unary(Cluster.MemberAdd, async (request, context) => {
      const id = replacedBy(context);
      const member = newMember(node, "member", request);
      const by = { ...member, isLearner: false };
      const members = await change(node, id === undefined ? { kind: "add", member } : { kind: "replace", id, by });
      return { ...answer(members), member: toWire(member) };
    }),
    unary(storepb.Replicas.Add, async (request) => {
      const member = newMember(node, "replica", { peerURLs: request.peerUrls, isLearner: true });
      const members = await change(node, { kind: "add", member });
      return { member: toWire(member), members: members.map(toWire) };
    }),
    unary(Cluster.MemberRemove, async (request) => answer(await change(node, { kind: "remove", id: request.ID }))),
    unary(Cluster.MemberUpdate, async ({ ID: id, peerURLs }) => {
      const known = node.group.status().members.some((member) => member.id === id);
      if (!known) throw toRpcError(loopErrors.memberNotFound); // before the URLs are looked at, as in etcd
      return answer(await change(node, { kind: "update", id, peerUrls: peerUrls(peerURLs) }));
    }),
    unary(Cluster.MemberPromote, async (request, context) => {
      const id = replacedBy(context);
      try {
        const by = node.group.status().members.find((member) => member.id === request.ID);
        const members = await change(node, promotion(request.ID, by, id));
        promoted.add(1);
        return answer(members);
      } catch (error) {
        notPromoted.add(1, { Reason: error instanceof Error ? error.message : "unknown" });
        throw error;
      }
    }),
  ];
}

function toWire(member: Member): etcdserverpb.Member {
  return {
    ID: member.id,
    name: member.name,
    peerURLs: [...member.peerUrls],
    clientURLs: [...member.clientUrls],
    isLearner: member.isLearner,
  };
}

/** A promotion, a replacement, or only the removal if the new member is already a voter (`--auto-promote`). */
function promotion(promotes: bigint, by: Member | undefined, replaced: bigint | undefined): MemberChange {
  if (replaced === undefined || by === undefined) return { kind: "promote", id: promotes };
  if (!by.isLearner) return { kind: "remove", id: replaced };
  return { kind: "replace", id: replaced, by: { ...by, isLearner: false } };
}

/** The member to remove in the same joint change, if any. */
function replacedBy({ metadata }: RpcCallContext): bigint | undefined {
  const id = replacedMember(metadata);
  if (id === "malformed") throw toRpcError(loopErrors.memberNotFound);
  return id;
}

async function change(node: StoreNode, memberChange: MemberChange): Promise<readonly Member[]> {
  const { leader } = node.group;
  try {
    return await node.group.proposeMemberChange(memberChange, { timeoutMs: node.requestTimeoutMs });
  } catch (error) {
    throw raftFailure(error, node.group.leader !== leader || leader === undefined);
  }
}

/** Sorted, as etcd keeps them; at least one, each `scheme://host:port`. */
function peerUrls(urls: readonly string[]): string[] {
  const valid = urls.length > 0 && urls.every((url) => parseStoreUrl(url) !== undefined);
  if (!valid) throw toRpcError(loopErrors.badMemberUrls);
  return [...urls].sort();
}

/** Its ID is random, so that an ID is never reused and a removed member never counts again. */
function newMember(node: StoreNode, kind: "replica" | "member", request: etcdserverpb.MemberAddRequest): Member {
  const id = memberIdFrom((BigInt(node.random32()) << 32n) | BigInt(node.random32()), kind);
  return { id, name: "", peerUrls: peerUrls(request.peerURLs), clientUrls: [], isLearner: request.isLearner };
}
