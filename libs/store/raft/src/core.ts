// The mutable state of one member, and the basic transitions that election, replication, reads and membership share.
// Only `raft.ts` creates it, and only this package changes it.
import { Deque, type Prng } from "@keelson/base";
import { type ConfState, isVoter, membersOf } from "./conf-change.ts";
import type { HardState, SnapshotMark } from "./entry.ts";
import type { MemberId } from "./member-id.ts";
import type { Effect } from "./effects.ts";
import type { RaftLog } from "./log.ts";
import type { Message } from "./messages.ts";
import { Progress } from "./progress.ts";
import { hasQuorum } from "./quorum.ts";

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/** Timing in ticks. An election timeout must be several heartbeats long. */
export interface RaftTiming {
  readonly heartbeatTicks: number;
  /** Lower bound; the actual timeout is chosen randomly from [electionTicks, 2 × electionTicks) for every term. */
  readonly electionTicks: number;
  /** Ticks between the first campaigns of consecutive voters once the leader is known to be dead. */
  readonly successionTicks: number;
  /** Election timeouts without an active quorum after which a leader steps down. Default 1. */
  readonly checkQuorumTimeouts?: number;
}

/** A persist effect that has not been acknowledged yet. */
export interface Persisting {
  /** Entries up to this index become stable with the write. A truncation lowers it. */
  lastIndex: number;
  /** Messages from this member to itself, delivered once the write is durable. */
  readonly toSelf: readonly Message[];
}

/** A read that waits for a quorum round. */
export interface WaitingRead {
  readonly from: MemberId;
  readonly context: bigint;
}

export interface ReadRound {
  readonly round: number;
  readonly index: number;
  readonly reads: readonly WaitingRead[];
  readonly acks: Set<MemberId>;
}

export interface Core {
  readonly id: MemberId;
  readonly timing: RaftTiming;
  readonly prng: Prng;
  readonly log: RaftLog;

  term: number;
  vote: MemberId | undefined;
  role: Role;
  leader: MemberId | undefined;
  conf: ConfState;

  /** Ticks since this core was created. */
  now: number;
  electionElapsed: number;
  electionTimeout: number;
  /** Multiplier (at least 1) of the election timeout after which a follower campaigns or a leader steps down. */
  patience: number;
  heartbeatElapsed: number;
  /** The tick of the leader's most recent append. */
  appendedAtTick: number;
  /** Ticks until this member campaigns to replace a leader that is known to be dead; otherwise undefined. */
  successionIn: number | undefined;
  /** The last term in which this member gave up a pre-vote in favour of another. */
  withdrewInTerm: number | undefined;

  votes: Map<MemberId, boolean>;
  progress: Map<MemberId, Progress>;
  uncommittedBytes: number;
  transferee: MemberId | undefined;
  transferElapsed: number;
  /** No membership change may be proposed before this index is applied. */
  pendingConfIndex: number;

  readRound: number;
  waitingReads: WaitingRead[];
  currentRound: ReadRound | undefined;

  /** The snapshot that the state machine is installing. The log does not change meanwhile. */
  installing: SnapshotMark | undefined;

  outbox: Message[];
  outboxAfterPersist: Message[];
  effects: Effect[];
  persisting: Deque<Persisting>;
  /** As of the last persist effect. */
  persistedHardState: HardState;
  nextAck: number;
  /** An installed snapshot that is not recorded in the WAL yet. */
  installed: SnapshotMark | undefined;
  /** The last index emitted in a commit effect. */
  applying: number;
  /** Whether committed entries are emitted before this member's own copy of them is durable. */
  mayApplyUnstable: boolean;
}

/** Queues a message that does not depend on a disk write. */
export function send(core: Core, message: Message): void {
  core.outbox.push(message);
}

/** Queues a message that may be sent only after this member's term, vote and log are durable. */
export function sendWhenDurable(core: Core, message: Message): void {
  core.outboxAfterPersist.push(message);
}

/** The other members of the configuration. */
export function others(core: Core): MemberId[] {
  return membersOf(core.conf).filter((id) => id !== core.id);
}

/** True when this member may campaign. */
export function promotable(core: Core): boolean {
  return isVoter(core.conf, core.id) && core.installing === undefined;
}

/** True when the leader has committed an entry of its own term, so that its commit index is not stale. */
export function committedInTerm(core: Core): boolean {
  return core.log.termAt(core.log.committed) === core.term;
}

/** True when a quorum was active within the last `timeouts` election timeouts. `without` counts as inactive. */
export function quorumActive(core: Core, without?: MemberId, timeouts = 1): boolean {
  return hasQuorum(core.conf, (id) => {
    if (id === without) return false;
    if (id === core.id) return true;
    const progress = core.progress.get(id);
    return progress !== undefined && core.now - progress.activeAtTick < core.timing.electionTicks * timeouts;
  });
}

/** Restarts the election timer with a new random timeout. */
export function resetElectionTimer(core: Core): void {
  core.electionElapsed = 0;
  core.electionTimeout = core.timing.electionTicks + core.prng.below(core.timing.electionTicks);
}

/** Becomes a follower of `leader` (undefined if unknown) in `term`. A new term clears the vote. */
export function becomeFollower(core: Core, term: number, leader: MemberId | undefined): void {
  if (core.role === "leader") endLeadership(core);
  if (term !== core.term) {
    core.term = term;
    core.vote = undefined;
  }
  core.role = "follower";
  core.leader = leader;
  core.votes.clear();
  core.successionIn = undefined;
  resetElectionTimer(core);
}

/** Steps down within the term. Also clears `leader`, or this member would ignore every pre-vote. */
export function stepDown(core: Core): void {
  becomeFollower(core, core.term, undefined);
}

function endLeadership(core: Core): void {
  core.progress.clear();
  core.transferee = undefined;
  core.uncommittedBytes = 0;
  const reads = [...(core.currentRound?.reads ?? []), ...core.waitingReads];
  core.currentRound = undefined;
  core.waitingReads = [];
  for (const read of reads) {
    if (read.from === core.id) core.effects.push({ kind: "read-dropped", context: read.context });
  }
}

/** Adds a progress record for each new member and deletes those of removed members. */
export function reconcileProgress(core: Core): void {
  const members = new Set(membersOf(core.conf));
  for (const id of core.progress.keys()) if (!members.has(id)) core.progress.delete(id);
  for (const id of members) {
    if (!core.progress.has(id)) core.progress.set(id, new Progress(core.log.lastIndex + 1, core.now));
  }
}

/**
 * The term and vote after a restart. A crash can cut the hard state off the end of the batch that holds a term's first
 * entries. The term then comes from those entries. No vote was cast in it, since a vote is sent only once durable.
 */
export function termAtStart(durable: HardState, log: RaftLog): { term: number; vote: MemberId | undefined } {
  if (log.lastTerm > durable.term) return { term: log.lastTerm, vote: undefined };
  return { term: durable.term, vote: durable.vote };
}
