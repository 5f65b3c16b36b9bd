// The interface between Raft and a replicated service: a group to propose bytes to, and the service's state machine.
// Every member applies every index exactly once, in order. `apply` is synchronous and, apart from `installSnapshot`,
// the only writer of the state machine. The store uses this interface and `raft-group.ts` implements it.
import type { AppError, LogIndex, Term } from "@keelson/base";
import type { Clock, CommitBarrier, Disk, Entropy, FlushTime, Scope, Telemetry } from "@keelson/ports";
import type { Member, MemberChange, MemberId } from "./member.ts";
import type { LoggedEntry } from "./entry-kinds.ts";
import type { HashPoint, PeerTransport } from "./peer-transport.ts";
import type { WalDamage } from "./wal-scrub.ts";

/** An entry that a quorum holds. `payload` is empty unless `kind` is `command`. */
export interface CommittedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: "command" | "noop" | "membership";
  /** What the leader's `proposalFilter` made of the proposal, followed by what its `proposalStamp` returned. */
  readonly payload: Uint8Array;
  /** Whether this process proposed it, and so may wait for its outcome. */
  readonly own: boolean;
}

/** The log position of a state machine snapshot. */
export interface SnapshotPosition {
  readonly index: LogIndex;
  readonly term: Term;
}

/** A snapshot of the state machine at one index. `chunks` may be consumed while later entries are applied. */
export interface StateMachineSnapshot extends SnapshotPosition {
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** The state machine that committed entries are applied to. */
export interface ReplicatedStateMachine {
  /** The last applied index (0 when empty). Read at startup to decide where replay begins. */
  readonly appliedIndex: LogIndex;
  /**
   * Applies entries in one storage transaction, together with the last one's index. It may stop early, even within the
   * first entry, as `appliedIndex` then shows, and is later called with the rest. Must not throw for a bad payload.
   */
  apply(entries: readonly CommittedEntry[]): void;
  /** After `apply` stopped early: calls back, in a later turn, when it can go on. By default that is the next turn. */
  whenReady?(callback: () => void): void;
  /**
   * After `apply` stopped early: shows the committed entries that wait, each once and in order. Returns the indexes of
   * those whose outcome is known already. Their proposals count as applied, although `apply` still gets the entries.
   */
  foresee?(entries: readonly CommittedEntry[]): readonly LogIndex[];
  /**
   * Makes everything applied so far durable. WAL segments are removed only afterwards. With `soon` it waits for the
   * state machine's next periodic commit instead of forcing one.
   */
  flush(when?: FlushTime): Promise<void>;
  /**
   * Called once. The state machine promises to pass `barrier` before it makes anything durable. It then also gets entries
   * that a quorum holds, but this member's log does not yet.
   */
  commitAfter?(barrier: CommitBarrier): void;
  /** The state at `appliedIndex`. Called between two `apply`s; chunks are pulled later. */
  readSnapshot(request?: Uint8Array): StateMachineSnapshot;
  /** Says what kinds of snapshot this member can install. The leader's `readSnapshot` gets these bytes. */
  snapshotRequest?(): Promise<Uint8Array>;
  /** Replaces the whole state atomically. If it rejects, the old state is intact. Durable when it resolves. */
  installSnapshot(position: SnapshotPosition, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

export type RaftRole = "follower" | "pre-candidate" | "candidate" | "leader";

/**
 * `slow`: far slower than a quorum of the others, because of its disk, its network or its CPU. `leaderless`: without a
 * leader for longer than an election takes.
 */
export type MemberHealth = "healthy" | "slow" | "leaderless";

/** A consistent view of a member's status. */
export interface RaftStatus {
  readonly memberId: MemberId;
  readonly clusterId: bigint;
  readonly role: RaftRole;
  readonly isLearner: boolean;
  /** Undefined while no leader is known. */
  readonly leader: MemberId | undefined;
  readonly term: Term;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** Last index in this member's log. */
  readonly lastIndex: LogIndex;
  readonly members: readonly Member[];
}

/** Timing, sizes and identity of one member. Times in milliseconds. */
export interface RaftGroupConfig {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  /** Directory for the log, created when missing. */
  readonly directory: string;
  /** The members a new cluster starts with; ignored when the directory already holds a log. */
  readonly initialMembers: readonly Member[];
  /** For a joining member: the log index that `initialMembers` reflects. Default 0, for a new cluster. */
  readonly initialConfIndex?: number;
  /**
   * Makes this member the only voter, and commits everything in its log. The cluster ID and the state stay as they are, so
   * nothing tells the new history from the old one. The store does not use it: see its `--force-new-cluster`.
   */
  readonly alone?: boolean;
  /** With `alone`: gets the members that the log names, before they are dropped. Rejecting prevents the start. */
  readonly beforeDroppingMembers?: (members: readonly Member[]) => Promise<void>;
  /** The attributes that this member publishes in the membership once there is a leader. */
  readonly self: {
    readonly name: string;
    readonly peerUrls: readonly string[];
    readonly clientUrls: readonly string[];
    /** Also publish the peer URLs if they differ from those last published, because the member may have moved. */
    readonly tellsPeerUrls?: boolean;
    /** The initial peer URLs, assumed for a data directory that has not recorded the last published ones. */
    readonly firstPeerUrls?: readonly string[] | undefined;
  };
  /** As leader, reject membership changes that would lose quorum. Default true. */
  readonly strictReconfigCheck?: boolean;
  /** As leader, reject a learner beyond this number. Default 1. */
  readonly maxLearners?: number;
  /** As a learner, request promotion as soon as it has caught up. Default false. */
  readonly autoPromote?: boolean;
  /** As leader, transfer leadership to an up-to-date voter that does not have this setting. Default false. */
  readonly avoidsLeadership?: boolean;
  /**
   * The state machine is a stand-in that has only an applied index, and waits for a snapshot (lost-state.ts). The member
   * votes and acknowledges as usual, since its log is sound. Default false.
   */
  readonly isStateLost?: boolean;
  /** The mount points of the member's directories, which its peers record. */
  readonly mountPoints?: readonly string[];
  /** Heartbeat interval; default 50. */
  readonly heartbeatMs?: number;
  /** Lower bound of the randomised timeout [T, 2T); default 300. */
  readonly electionMs?: number;
  /** Entries applied between two log compactions; default 10,000. */
  readonly snapshotCount?: number;
  /** Entries kept after a compaction for slow followers; default 5,000. */
  readonly snapshotCatchupEntries?: number;
  /** How long a proposal may wait for a leader; default 1,000 + 2 × electionMs. */
  readonly leaderWaitMs?: number;
  /** Size of one WAL segment; default 16 MiB. */
  readonly walSegmentBytes?: number;
}

export interface RaftGroupOptions {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  readonly disk: Disk;
  readonly transport: PeerTransport;
  readonly stateMachine: ReplicatedStateMachine;
  readonly config: RaftGroupConfig;
  /**
   * Returns bytes to add to a proposal's payload. Runs on the leader of `term` just before the append, possibly before
   * `onStatus` has reported that term.
   */
  readonly proposalStamp?: (term: number) => Uint8Array;
  /** Returns the payload to append at `index` instead. Runs with `proposalStamp`; the append may still be refused. */
  readonly proposalFilter?: (payload: Uint8Array, term: number, index: number) => Uint8Array;
  /** The disk failed, or the log is damaged: the process must exit, nothing may be retried. */
  readonly onFatal: (error: unknown) => void;
  /** A hash of the state machine, for peers' corruption checks; undefined when unavailable. */
  readonly stateHash?: (point: HashPoint) => number | undefined;
  /** Whether clients wait for this member's next entries. If none does, a busy leader may batch them. Default: true. */
  readonly hasWatchers?: () => boolean;
  /** The cluster has removed this member. The process should exit, and its data can be deleted. */
  readonly onRemoved?: () => void;
}

/** Callbacks for the outcome of a proposal. */
export interface ProposalWaiter {
  applied(index: LogIndex): void;
  failed(error: AppError): void;
}

/**
 * A running member. Rejections are AppErrors: `raft.no-leader`, `raft.overloaded` and `raft.refused` mean the
 * proposal is not and will not be in the log (a refused membership change carries `details.refusal`); `raft.timeout` and `raft.stopped` mean its outcome is unknown.
 * Timeouts are extended while commits are slow (adaptive-timeout.ts).
 */
export interface RaftGroup {
  /**
   * Resolves with the entry's index once this member has applied it. After a leader change the proposal is resubmitted
   * only when it is certain that the previous leader did not commit it, so it is applied at most once.
   */
  propose(payload: Uint8Array, options?: { readonly timeoutMs?: number }): Promise<LogIndex>;
  /** `propose` with callbacks. Exactly one is called, synchronously when the outcome becomes known. */
  submit(payload: Uint8Array, waiter: ProposalWaiter, options?: { readonly timeoutMs?: number }): void;
  /** An index that includes every write that completed before this call. */
  readIndex(options?: { readonly timeoutMs?: number }): Promise<LogIndex>;
  /** Resolves once `appliedIndex >= index`. */
  waitApplied(index: LogIndex, options?: { readonly timeoutMs?: number }): Promise<void>;
  /** `readIndex`, then `waitApplied`: after it, local state answers linearizably. */
  linearizable(options?: { readonly timeoutMs?: number }): Promise<void>;
  /** Resolves with the new members once this member has applied the change. */
  proposeMemberChange(change: MemberChange, options?: { readonly timeoutMs?: number }): Promise<readonly Member[]>;
  /** Transfers leadership to `to`, or to the most up-to-date follower. Resolves when a new leader is known. */
  transferLeadership(to?: MemberId): Promise<void>;
  /** An entry of this member's log, committed or not; undefined if it is compacted or beyond the end. */
  entryAt(index: number): LoggedEntry | undefined;
  /** Sends a snapshot in the background to a member whose state is lost. This member need not lead. */
  sendSnapshot(to: MemberId): void;
  /** A hash of a peer's state; undefined when the peer cannot compute it (yet). */
  askStateHash(member: Member, point: HashPoint): Promise<number | undefined>;
  /**
   * Removes the entries so far from this member's WAL files, once they are applied and no connected follower needs
   * them. Any other follower that lacks them gets a snapshot. Resolves with false if the member stops first.
   */
  purgeLog(): Promise<boolean>;
  /** One step of reading the WAL back. `purgeLog` removes the damage that it finds. Rejects with the disk's errors. */
  checkLog(): Promise<WalDamage | undefined>;
  status(): RaftStatus;
  /** `status().leader` without allocation. */
  readonly leader: MemberId | undefined;
  /** `status().isLearner` without allocation. */
  readonly isLearner: boolean;
  /** True while the WAL waits for disk space. The member takes no part in the group meanwhile. */
  readonly isWalFull: boolean;
  /** Subscribes to changes of role, leader, term or membership. Returns a function that unsubscribes. */
  onStatus(callback: (status: RaftStatus) => void): () => void;
  readonly health: MemberHealth;
  /** Subscribes to changes of `health`. Returns a function that unsubscribes. */
  onHealth(callback: (health: MemberHealth) => void): () => void;
  /** True when this member leads and a quorum answered it within the last election timeout. */
  isConfirmedLeader(): boolean;
  /** Transfers leadership if it is the leader (waiting at most one second), then stops and closes the WAL. */
  stop(): Promise<void>;
}
