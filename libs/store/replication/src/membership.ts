// The member list. Only applied membership entries change it, so it is the same on every member. Also validates member
// changes and maps them to the core's configuration changes.
import { AppError } from "@keelson/base";
import { type ConfChange, type ConfState, confOf, type Raft } from "@keelson/raft";
import { raftpb } from "@keelson/wire";
import { replicasMax } from "./limits.ts";
import type { Member, MemberChange, MemberChangeRefusal, MemberId } from "./member.ts";
import { payloadOf } from "./proposals.ts";
import { isReplica } from "./replica-id.ts";

const { MemberChangeKind } = raftpb;
const noMember: Member = { id: 0n, name: "", peerUrls: [], clientUrls: [], isLearner: false };

/** The membership that is stored with a log position. */
export interface LogMark {
  readonly conf: ConfState;
  readonly members: readonly Member[];
  /** Membership entries up to this index are included. */
  readonly confIndex: number;
}

/** `incarnation` identifies the data directory that stores the mark. It is 0 for a mark that is not stored. */
export function encodeLogMark(mark: LogMark, incarnation = 0n): Uint8Array {
  return raftpb.LogMark.encode({ ...mark, incarnation });
}

/** The incarnation stored with a mark; 0 when an older version wrote it. */
export function incarnationOf(bytes: Uint8Array): bigint {
  return raftpb.LogMark.decode(bytes).incarnation;
}

export function decodeLogMark(bytes: Uint8Array): LogMark {
  const { conf, members, confIndex } = raftpb.LogMark.decode(bytes);
  if (conf === undefined) throw new AppError("raft.malformed", "a log mark has no configuration");
  return { conf, members, confIndex };
}

/** The Raft configuration of these members. */
export function confOfMembers(members: readonly Member[]): ConfState {
  const ids = (learner: boolean): MemberId[] => members.filter((m) => m.isLearner === learner).map((m) => m.id);
  return confOf(ids(false), ids(true));
}

/** Payload of a membership proposal. */
export function encodeMemberChange(change: MemberChange): Uint8Array {
  switch (change.kind) {
    case "add":
      return raftpb.MemberChange.encode({ kind: MemberChangeKind.ADD, member: change.member });
    case "promote":
      return raftpb.MemberChange.encode({ kind: MemberChangeKind.PROMOTE, member: { id: change.id } });
    case "remove":
      return raftpb.MemberChange.encode({ kind: MemberChangeKind.REMOVE, member: { id: change.id } });
    case "replace":
      return raftpb.MemberChange.encode({ kind: MemberChangeKind.REPLACE, member: change.by, replaced: change.id });
    case "update": {
      const { id, name, peerUrls, clientUrls } = change;
      return raftpb.MemberChange.encode({
        kind: MemberChangeKind.UPDATE,
        member: { id, name, peerUrls, clientUrls },
        setName: name !== undefined,
        setPeerUrls: peerUrls !== undefined,
        setClientUrls: clientUrls !== undefined,
      });
    }
  }
}

export function decodeMemberChange(payload: Uint8Array): MemberChange {
  const m = raftpb.MemberChange.decode(payload);
  const member = m.member ?? noMember;
  switch (m.kind) {
    case MemberChangeKind.ADD:
      return { kind: "add", member };
    case MemberChangeKind.PROMOTE:
      return { kind: "promote", id: member.id };
    case MemberChangeKind.REMOVE:
      return { kind: "remove", id: member.id };
    case MemberChangeKind.REPLACE:
      return { kind: "replace", id: m.replaced, by: member };
    case MemberChangeKind.UPDATE:
      return {
        kind: "update",
        id: member.id,
        ...(m.setName ? { name: member.name } : {}),
        ...(m.setPeerUrls ? { peerUrls: member.peerUrls } : {}),
        ...(m.setClientUrls ? { clientUrls: member.clientUrls } : {}),
      };
    default:
      throw new AppError("raft.malformed", `membership change kind ${m.kind}`);
  }
}

/** The Raft configuration change for a member change. */
export function toConfChange(change: MemberChange): ConfChange {
  switch (change.kind) {
    case "add":
      return {
        mode: "simple",
        step: { kind: change.member.isLearner ? "add-learner" : "add-voter", id: change.member.id },
      };
    case "promote":
      return { mode: "simple", step: { kind: "add-voter", id: change.id } };
    case "remove":
      return { mode: "simple", step: { kind: "remove", id: change.id } };
    case "replace": {
      const steps = [{ kind: "add-voter", id: change.by.id } as const, { kind: "remove", id: change.id } as const];
      return { mode: "enter-joint", steps, autoLeave: true };
    }
    case "update":
      return { mode: "data-only" };
  }
}

/** The configuration change of a membership entry. An entry without a proposal is the core leaving a joint change. */
export function changeOfEntryData(data: Uint8Array): ConfChange {
  const payload = payloadOf(data);
  return payload === undefined ? { mode: "leave-joint" } : toConfChange(decodeMemberChange(payload));
}

/** The reason why a change is invalid for these members, or undefined. */
export function memberChangeProblem(members: readonly Member[], change: MemberChange): MemberChangeRefusal | undefined {
  const id = change.kind === "add" ? change.member.id : change.id;
  const member = members.find((m) => m.id === id);
  if (change.kind === "add") {
    if (member !== undefined) return "member-exists";
    return urlsTaken(members, id, change.member.peerUrls) ? "peer-url-taken" : undefined;
  }
  if (member === undefined) return "member-unknown";
  if (change.kind === "replace") return replaceProblem(members, change);
  if (change.kind === "promote" && !member.isLearner) return "not-a-learner";
  if (change.kind === "remove" && members.every((m) => m.isLearner || m.id === id)) return "last-voter";
  if (change.kind === "update" && change.peerUrls !== undefined && urlsTaken(members, id, change.peerUrls))
    return "peer-url-taken";
  return undefined;
}

/** Only the leader checks the limit: it is a flag, so members may differ, but all must apply the same changes. */
export function learnerLimitProblem(
  members: readonly Member[],
  change: MemberChange,
  learnersMax: number,
): MemberChangeRefusal | undefined {
  if (change.kind !== "add" || !change.member.isLearner) return undefined;
  const replicas = members.filter(isReplica).length;
  if (isReplica(change.member)) return replicas >= replicasMax ? "too-many-replicas" : undefined;
  return members.filter((m) => m.isLearner).length - replicas >= learnersMax ? "too-many-learners" : undefined;
}

function replaceProblem(
  members: readonly Member[],
  { id, by }: Extract<MemberChange, { kind: "replace" }>,
): MemberChangeRefusal | undefined {
  const known = members.find((m) => m.id === by.id);
  if (known !== undefined) return known.isLearner ? undefined : "not-a-learner";
  const others = members.filter((m) => m.id !== id);
  return urlsTaken(others, by.id, by.peerUrls) ? "peer-url-taken" : undefined;
}

function urlsTaken(members: readonly Member[], id: MemberId, urls: readonly string[]): boolean {
  return members.some((other) => other.id !== id && other.peerUrls.some((url) => urls.includes(url)));
}

/**
 * etcd's strict reconfiguration check: a change must not lose quorum. A voter is added only when the started members
 * are a quorum of the larger cluster, and removed only when the rest keep a quorum.
 */
export function strictProblem(
  members: readonly Member[],
  change: MemberChange,
  facts: Pick<Raft, "hears" | "quorumHeardWithout">,
): MemberChangeRefusal | undefined {
  const voters = members.filter((m) => !m.isLearner);
  const started = voters.filter((m) => m.name !== "");
  if (change.kind === "promote" || change.kind === "add") {
    if (change.kind === "promote" || !change.member.isLearner) {
      const fewest = voters.length === 1 && started.length === 1 ? 1 : quorumOf(voters.length + 1);
      if (started.length < fewest) return "too-few-started";
      if (!facts.quorumHeardWithout(undefined)) return "unhealthy";
    }
    // A new voter is down until it starts, so the active ones must be a quorum without it, except from one to two.
    // As in etcd, a learner needs as many active voters as a new voter would.
    const active = voters.filter((m) => facts.hears(m.id)).length + (change.kind === "promote" ? 1 : 0);
    return voters.length === 1 || active >= quorumOf(voters.length + 1) ? undefined : "unhealthy";
  }
  if (change.kind === "replace") {
    // Both voter sets need an active quorum now. The new member counts only if it is already an active learner.
    const heard = (all: readonly Member[]): boolean =>
      all.filter((m) => members.includes(m) && facts.hears(m.id)).length >= quorumOf(all.length);
    const by = members.find((m) => m.id === change.by.id) ?? change.by;
    return heard(voters) && heard([...voters.filter((m) => m.id !== change.id), by]) ? undefined : "unhealthy";
  }
  if (change.kind !== "remove" || voters.every((m) => m.id !== change.id)) return undefined;
  const rest = voters.filter((m) => m.id !== change.id);
  if (rest.filter((m) => m.name !== "").length < quorumOf(rest.length)) return "too-few-started";
  if (!facts.hears(change.id)) return undefined; // removing an inactive voter cannot lose quorum
  return rest.filter((m) => facts.hears(m.id)).length >= quorumOf(rest.length) ? undefined : "unhealthy";
}

function quorumOf(size: number): number {
  return Math.floor(size / 2) + 1;
}

/** The member list after an applied change; unchanged when the change is invalid. */
export function applyMemberChange(members: readonly Member[], change: MemberChange): readonly Member[] {
  if (memberChangeProblem(members, change) !== undefined) return members;
  switch (change.kind) {
    case "add":
      return sortedById([...members, change.member]);
    case "promote":
      return members.map((m) => (m.id === change.id ? { ...m, isLearner: false } : m));
    case "remove":
      return members.filter((m) => m.id !== change.id);
    case "replace": {
      const stay = members.filter((m) => m.id !== change.by.id);
      const by = members.find((m) => m.id === change.by.id) ?? change.by;
      const all = [...stay.map((m) => (m.id === change.id ? { ...m, leaving: true } : m)), { ...by, isLearner: false }];
      return sortedById(all);
    }
    case "update": {
      const { kind: _kind, id, ...values } = change;
      return members.map((m) => (m.id === id ? { ...m, ...values } : m));
    }
  }
}

/** The member list after a membership entry with this data. An entry without a proposal ends a joint change. */
export function membersAfterEntry(members: readonly Member[], data: Uint8Array): readonly Member[] {
  const payload = payloadOf(data);
  return payload === undefined ? withoutLeaving(members) : applyMemberChange(members, decodeMemberChange(payload));
}

/** The member list after a joint change has ended; unchanged when no member was leaving. */
export function withoutLeaving(members: readonly Member[]): readonly Member[] {
  return members.some((m) => m.leaving === true) ? members.filter((m) => m.leaving !== true) : members;
}

function sortedById(members: readonly Member[]): Member[] {
  return members.toSorted((a, b) => (a.id < b.id ? -1 : 1));
}
