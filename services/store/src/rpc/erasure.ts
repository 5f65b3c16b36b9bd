// keelson.store.v1.History.Erasure: says which members still have erased values. Each member looks at its own files, and
// the one that a client asks collects the answers of all others, including learners and replicas.
import { isDiskFull, type Member, type PeerChannels } from "@keelson/replication";
import { RpcError, type RpcRegistration, rpcStatus, unary } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import { erasuresHead } from "../member/history-keys.ts";
import { erasureAskMs } from "../member/limits.ts";
import type { StoreNode } from "../member/store-node.ts";

/** For clients. */
export function erasureService(node: StoreNode, peers: PeerChannels): RpcRegistration {
  return unary(storepb.History.Erasure, async ({ revision }) => {
    const { members, memberId } = node.group.status();
    const answers = await Promise.all(
      members.map((member) => (member.id === memberId ? ownAnswer(node, revision) : ask(member, { peers, revision }))),
    );
    const pending = answers.flatMap((answer) => answer.pending);
    const hasLeader = answers.some((answer) => answer.hasLeader);
    if (!hasLeader && pending.length === 0)
      pending.push({ place: "the event log", reason: "the store has no leader", isStuck: false });
    return { pending, hasLeader };
  });
}

/** For other members. `started` is undefined while this one starts. */
export function peerErasureService(started: () => StoreNode | undefined): RpcRegistration {
  return unary(storepb.History.Erasure, async ({ revision }) => {
    const node = started();
    if (node === undefined) throw new RpcError(rpcStatus.unavailable, "the member is starting");
    return ownAnswer(node, revision);
  });
}

async function ask(
  member: Member,
  { peers, revision }: { readonly peers: PeerChannels; readonly revision: number },
): Promise<storepb.ErasureResponse> {
  const channel = peers.connect(member.id);
  let reason = "it does not answer. It erases its copy when it runs again";
  try {
    if (channel !== undefined)
      return await channel.unary(storepb.History.Erasure, { revision }, { timeoutMs: erasureAskMs });
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    if (error.status === rpcStatus.unimplemented)
      reason = "it runs an earlier release, which cannot confirm an erasure";
  } finally {
    channel?.close();
  }
  return { pending: [{ place: placeOf(member), reason, isStuck: true }], hasLeader: false };
}

async function ownAnswer(node: StoreNode, revision: number): Promise<storepb.ErasureResponse> {
  const { group, state, events } = node;
  const { members, memberId } = group.status();
  const place = placeOf(members.find(({ id }) => id === memberId) ?? { id: memberId, name: "" });
  if (state.revision < revision)
    return { pending: [{ place, reason: "it has not received the erasure", isStuck: false }], hasLeader: false };
  const erased = Math.min(revision, erasuresHead(state));
  const files = unfinishedFiles(node, erased);
  const pending: storepb.PendingErasure[] = [];
  if (files.length > 0 || !(await hasCommitted(node))) {
    const isStuck = node.diskFull();
    const reason = isStuck ? "its disk is full" : `it is still erasing its ${files.join(" and its ") || "database"}`;
    pending.push({ place, reason, isStuck });
  }
  const hasLeader = group.isConfirmedLeader();
  if (hasLeader && events.streamStart() < erased)
    pending.push({
      place: "the event log",
      reason: events.problems()[0] ?? "its stream has not been replaced yet",
      isStuck: false,
    });
  return { pending, hasLeader };
}

/** The kinds of files that may have a value of the erasures up to `revision`. */
function unfinishedFiles({ state, erasures, archive }: StoreNode, revision: number): readonly string[] {
  const { isPurging, hasValuesInFreePages, walPurgedRevision } = state.logMaintenance;
  if (erasures.finishedRevision < revision || isPurging || hasValuesInFreePages) return ["database"];
  return [
    ...(walPurgedRevision < revision ? ["write-ahead log"] : []),
    ...(archive?.hasErased(revision) === false ? ["archive"] : []),
  ];
}

/** A file that has been rewritten is removed only by the storage's next commit. */
async function hasCommitted({ state }: StoreNode): Promise<boolean> {
  try {
    await state.flush();
    return true;
  } catch (error) {
    if (isDiskFull(error)) return false;
    throw error;
  }
}

function placeOf({ id, name }: Pick<Member, "id" | "name">): string {
  return `store member ${name || id.toString(16)}`;
}
