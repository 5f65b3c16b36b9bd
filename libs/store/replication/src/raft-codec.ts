// Converts peer messages, entries and configurations to and from the wire format (proto keelson.raft.v1). Decoding
// validates its input: an unknown type or kind throws AppError `raft.malformed`, which closes the connection.
import { type Init, messageOf, unreachable } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";
import type { Message } from "@keelson/raft";
import { raftpb } from "@keelson/wire";
import { malformed } from "./entry-kinds.ts";
import { packEntries, unpackEntries } from "./entry-pack.ts";
import { positionMax } from "./limits.ts";
import { decodeMemberChange } from "./membership.ts";
import type { PeerMessage } from "./peer-transport.ts";
import type { ForwardedProposal, ProposalAnswer } from "./proposals.ts";
import type { SnapshotHeader } from "./snapshot-header.ts";

const { MessageType, ProposalOutcome } = raftpb;

const messageTypes = {
  "pre-vote": MessageType.PRE_VOTE,
  "pre-vote-response": MessageType.PRE_VOTE_RESPONSE,
  vote: MessageType.VOTE,
  "vote-response": MessageType.VOTE_RESPONSE,
  append: MessageType.APPEND,
  "append-accepted": MessageType.APPEND_ACCEPTED,
  "append-rejected": MessageType.APPEND_REJECTED,
  heartbeat: MessageType.HEARTBEAT,
  "heartbeat-response": MessageType.HEARTBEAT_RESPONSE,
  "read-index": MessageType.READ_INDEX,
  "read-index-response": MessageType.READ_INDEX_RESPONSE,
  transfer: MessageType.TRANSFER,
  "timeout-now": MessageType.TIMEOUT_NOW,
  "newer-term": MessageType.NEWER_TERM,
} as const satisfies Record<Message["type"], number>;

const outcomes = {
  accepted: ProposalOutcome.ACCEPTED,
  overloaded: ProposalOutcome.OVERLOADED,
  "not-leader": ProposalOutcome.NOT_LEADER,
  refused: ProposalOutcome.REFUSED,
} as const satisfies Record<ProposalAnswer["outcome"], number>;

const messageTypeOf = nameOfNumber(messageTypes, "message type");
const outcomeOf = nameOfNumber(outcomes, "proposal outcome");

export function encodePeerMessage(message: PeerMessage): Init<raftpb.PeerMessage> {
  switch (message.kind) {
    case "raft":
      return { raft: encodeRaftMessage(message.message), acceptsBatches: message.acceptsBatches };
    case "proposals": {
      const proposals = message.proposals.map(({ sequence, kind, payload }) => ({
        sequence,
        membership: kind === "membership",
        payload,
      }));
      return { proposals: { ...message, proposals } };
    }
    case "proposal-answers": {
      const answers = message.answers.map((answer) => ({ ...answer, outcome: outcomes[answer.outcome] }));
      return { answers: { ...message, answers } };
    }
  }
}

export function decodePeerMessage(message: raftpb.PeerMessage): PeerMessage {
  const { raft, proposals, answers, acceptsBatches } = message;
  if (raft !== undefined)
    return { kind: "raft", message: decodeRaftMessage(raft), ...(acceptsBatches && { acceptsBatches }) };
  if (proposals !== undefined)
    return { kind: "proposals", ...proposals, proposals: proposals.proposals.map(decodeProposal) };
  if (answers === undefined) throw malformed("empty peer message");
  const named = answers.answers.map((answer) => ({ ...answer, outcome: outcomeOf(answer.outcome) }));
  return { kind: "proposal-answers", ...answers, answers: named };
}

function decodeProposal({ sequence, membership, payload }: raftpb.Proposal): ForwardedProposal {
  if (membership) decodeMemberChange(payload); // throw here, where an error only closes the connection
  return { sequence, kind: membership ? "membership" : "command", payload };
}

/** The wire format has the same names as the core for all fields but those below. */
function encodeRaftMessage(message: Message): Init<raftpb.RaftMessage> {
  const { from, to, term } = message;
  const type = messageTypes[message.type];
  switch (message.type) {
    case "vote":
    case "pre-vote":
      return { type, from, to, term, index: message.lastIndex, logTerm: message.lastTerm, flag: message.transfer };
    case "vote-response":
    case "pre-vote-response":
      return { type, from, to, term, flag: message.granted };
    case "append": {
      const { prevIndex, prevTerm, entries, commit } = message;
      return { type, from, to, term, index: prevIndex, logTerm: prevTerm, entries: packEntries(entries), commit };
    }
    case "append-rejected":
      return { ...message, type, index: message.prevIndex };
    default:
      return { ...message, type };
  }
}

/** Rejects numbers so large that incrementing them could become inexact. No correct member sends them. */
function checkPositions(...positions: readonly number[]): void {
  for (const position of positions) if (position > positionMax) throw malformed(`position ${position}`);
}

function decodeRaftMessage(m: raftpb.RaftMessage): Message {
  checkPositions(m.term, m.index, m.logTerm, m.commit, m.hintIndex, m.hintTerm, m.round);
  const type = messageTypeOf(m.type);
  const head = { from: m.from, to: m.to, term: m.term };
  switch (type) {
    case "vote":
    case "pre-vote":
      return { ...head, type, lastIndex: m.index, lastTerm: m.logTerm, transfer: m.flag };
    case "vote-response":
    case "pre-vote-response":
      return { ...head, type, granted: m.flag };
    case "append": {
      const entries = unpackEntries(m.entries, m.index);
      for (const { term } of entries) if (term > m.term) throw malformed("an entry's term is above its leader's term");
      return { ...head, type, prevIndex: m.index, prevTerm: m.logTerm, entries, commit: m.commit };
    }
    case "append-accepted":
      return { ...head, type, index: m.index };
    case "append-rejected":
      return { ...head, type, prevIndex: m.index, hintIndex: m.hintIndex, hintTerm: m.hintTerm };
    case "heartbeat":
      return { ...head, type, commit: m.commit, round: m.round };
    case "heartbeat-response":
      return { ...head, type, round: m.round };
    case "read-index":
      return { ...head, type, context: m.context };
    case "read-index-response":
      return { ...head, type, context: m.context, index: m.index };
    case "transfer":
      return { ...head, type, transferee: m.transferee };
    case "timeout-now":
    case "newer-term":
      return { ...head, type };
    default:
      return unreachable(type);
  }
}

export function decodeSnapshotHeader({ index, term, leaderTerm, conf, members }: raftpb.ImageHead): SnapshotHeader {
  checkPositions(index, term, leaderTerm);
  if (conf === undefined) throw malformed("no configuration");
  return { index, term, leaderTerm, confState: conf, members };
}

/** Runs a decoder in an RPC handler, whose caller gets INVALID_ARGUMENT for malformed data. */
export function validated<T>(decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw new RpcError(rpcStatus.invalidArgument, messageOf(error));
  }
}

/** The inverse of a table of numbers. It throws for any other number. */
function nameOfNumber<Name extends string>(numbers: Record<Name, number>, what: string): (number: number) => Name {
  const names = new Map(Object.entries<number>(numbers).map(([name, number]) => [number, name as Name]));
  return (number) => {
    const name = names.get(number);
    if (name === undefined) throw malformed(`${what} ${number}`);
    return name;
  };
}
