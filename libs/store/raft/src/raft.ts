// One member of a Raft group as a pure, synchronous state machine. Its inputs are messages, ticks, proposals, reads,
// and acknowledgements from the disk and the state machine. Its output is the ordered list from `takeEffects()`. It has
// no clock, no I/O and no randomness except the given Prng. The driver in libs/store/replication is its only caller.
import { assert, must, unreachable } from "@keelson/base";
import { confChangeProblem, isLearner, isVoter } from "./conf-change.ts";
import { becomeFollower, type Core, promotable, quorumActive, send, stepDown } from "./core.ts";
import { createCore, type RaftOptions } from "./create-core.ts";
import type { Effect } from "./effects.ts";
import { campaign, hasLiveLeader, onPeerGone, onVoteRequest, onVoteResponse } from "./election.ts";
import { quietTicks, tickElection, tickLeader } from "./election.ts";
import { type Entry, entryBytes, type Proposal, type SnapshotMark } from "./entry.ts";
import { onSnapshotInstalled, onSnapshotSent, onSnapshotOffer, wantedAfter } from "./snapshots.ts";
import { learnerReadyFraction, uncommittedBytesMax } from "./limits.ts";
import { hasQuorum, quorumIndex } from "./quorum.ts";
import type { MemberId } from "./member-id.ts";
import { applyMembership, leaveJointWhenDue, membershipBusy } from "./membership.ts";
import type { Message, VoteRequest } from "./messages.ts";
import { addRead } from "./read-index.ts";
import {
  appendOwn,
  onFollowerReconnected,
  onAccepted,
  onAppend,
  onHeartbeat,
  onHeartbeatResponse,
  onOwnStable,
  onRejected,
  sendTimeoutNowWhenCaughtUp,
} from "./replication.ts";
import { committedAfter, takeEffects } from "./take-effects.ts";
import type { RaftView } from "./view.ts";

export type ProposeResult =
  | { readonly kind: "appended"; readonly index: number; readonly term: number }
  | { readonly kind: "not-leader"; readonly leader: MemberId | undefined }
  | { readonly kind: "overloaded" }
  | { readonly kind: "transferring" }
  /** A temporary rejection: a change is in progress, or the leader has not committed in its term yet. */
  | { readonly kind: "busy"; readonly why: string }
  | { readonly kind: "refused"; readonly why: string };

export class Raft {
  readonly #core: Core;
  /** Membership entries up to this index are already reflected in the initial configuration. */
  #confIndex: number;

  constructor(options: RaftOptions) {
    assert(options.id !== 0n, "a member id is not zero");
    this.#confIndex = options.confIndex ?? options.applied;
    this.#core = createCore(options);
  }

  view(): RaftView {
    const { id, role, leader, term, vote, log, conf } = this.#core;
    return {
      id,
      role,
      leader,
      term,
      vote,
      committed: log.committed,
      applied: log.applied,
      firstIndex: log.firstIndex,
      lastIndex: log.lastIndex,
      logBytes: log.bytes,
      conf,
      isLearner: isLearner(conf, id),
    };
  }

  /** The term of the entry at `index`, or undefined when this log does not hold it. */
  termAt(index: number): number | undefined {
    return this.#core.log.termAt(index);
  }

  /** The entry at `index`, or undefined when this log does not hold it. */
  entryAt(index: number): Entry | undefined {
    const { log } = this.#core;
    return index < log.firstIndex ? undefined : log.slice(index, index, { bytesMax: Infinity, entriesMax: 1 })[0];
  }

  /** The next batch of committed entries after `index`, which is not below the applied one. They stay unapplied. */
  committedAfter(index: number): readonly Entry[] {
    return committedAfter(this.#core, index);
  }

  /**
   * Sets the multiplier of the election timeout after which a follower campaigns, a leader steps down, or a transfer is
   * abandoned. Leader stickiness and `confirmedLeader` always use the unscaled timeout.
   */
  set patience(timeouts: number) {
    this.#core.patience = timeouts;
  }

  /**
   * Lets committed entries be applied before they are `stable`, so that no answer waits for a disk that the quorum does
   * not need. The driver must then keep the state machine from storing them before the log has.
   */
  set mayApplyUnstable(isAllowed: boolean) {
    this.#core.mayApplyUnstable = isAllowed;
  }

  /** True while an entry that was handed out to be applied is not durable on this member. */
  get isApplyingUnstable(): boolean {
    return this.#core.applying > this.#core.log.stable;
  }

  /** True when this member is the leader and a quorum was active within the last election timeout. */
  get confirmedLeader(): boolean {
    return this.#core.role === "leader" && quorumActive(this.#core);
  }

  /** Leader: true when `id` holds nearly the whole log, so that promoting it would not stall commits. */
  isCaughtUp(id: MemberId): boolean {
    const match = this.#core.progress.get(id)?.match ?? 0;
    return match >= this.#core.log.lastIndex * learnerReadyFraction;
  }

  /** Leader: true when `id` holds every committed entry. */
  holdsCommitted(id: MemberId): boolean {
    return (this.#core.progress.get(id)?.match ?? 0) >= this.#core.log.committed;
  }

  /** The highest index that is durable on this member. */
  get stable(): number {
    return this.#core.log.stable;
  }

  /** Leader: the highest index that a quorum holds without this member. 0 in any other role. */
  get durableOnFollowers(): number {
    const { conf, id: self, progress } = this.#core;
    return quorumIndex(conf, (id) => (id === self ? 0 : (progress.get(id)?.match ?? 0)));
  }

  /** Leader: true when a quorum was active within the last election timeout, not counting `id`. */
  quorumHeardWithout(id: MemberId | undefined): boolean {
    return this.#core.role === "leader" && quorumActive(this.#core, id);
  }

  /** True when this member leads, is not handing over, and is a quorum together with the chosen members. */
  canCommitWith(isChosen: (id: MemberId) => boolean): boolean {
    const { conf, id: self, role, transferee } = this.#core;
    return role === "leader" && transferee === undefined && hasQuorum(conf, (id) => id === self || isChosen(id));
  }

  /** Leader: true when `id` was active within the last election timeout. */
  hears(id: MemberId): boolean {
    const { progress, now, timing } = this.#core;
    const activeAt = progress.get(id)?.activeAtTick;
    return id === this.#core.id || (activeAt !== undefined && now - activeAt < timing.electionTicks);
  }

  /** True while a snapshot is being installed. No other snapshot is accepted meanwhile. */
  get installing(): boolean {
    return this.#core.installing !== undefined;
  }

  /** Ticks until a timer is due. The driver may defer that many, if it delivers them before any other input. */
  get quietTicks(): number {
    return quietTicks(this.#core);
  }

  tick(): void {
    const core = this.#core;
    core.now++;
    if (core.role === "leader") tickLeader(core);
    else tickElection(core);
  }

  /** Campaigns immediately (with PreVote), regardless of the timers. */
  campaign(): void {
    if (this.#core.role !== "leader" && promotable(this.#core)) campaign(this.#core, "pre-vote");
  }

  /**
   * Steps down without a transfer, because this member can no longer do the leader's work. Does nothing when the member
   * is a quorum by itself: no other member could lead, and waiting requests would fail needlessly.
   */
  stepDown(): void {
    const { role, conf, id: self } = this.#core;
    if (role === "leader" && !hasQuorum(conf, (id) => id === self)) stepDown(this.#core);
  }

  propose(proposal: Proposal): ProposeResult {
    const core = this.#core;
    if (core.role !== "leader") return { kind: "not-leader", leader: core.leader };
    if (core.transferee !== undefined) return { kind: "transferring" };
    const bytes = entryBytes(proposal);
    if (core.uncommittedBytes > 0 && core.uncommittedBytes + bytes > uncommittedBytesMax) return { kind: "overloaded" };
    if (proposal.kind === "membership") {
      const { change } = proposal;
      if (change.mode !== "data-only") {
        const busy = membershipBusy(core);
        if (busy !== undefined) return { kind: "busy", why: busy };
        const why = confChangeProblem(core.conf, change);
        if (why !== undefined) return { kind: "refused", why };
      }
      // The next change is validated against this one's result, so even a data-only change must be applied first.
      core.pendingConfIndex = core.log.lastIndex + 1;
    }
    return { kind: "appended", index: appendOwn(core, proposal), term: core.term };
  }

  /** Requests a read index. The result is a `read-confirmed` or `read-dropped` effect with this context. */
  readIndex(context: bigint): void {
    const core = this.#core;
    if (core.role === "leader") {
      addRead(core, core.id, context);
    } else if (core.leader === undefined) {
      core.effects.push({ kind: "read-dropped", context });
    } else {
      send(core, { type: "read-index", from: core.id, to: core.leader, term: core.term, context });
    }
  }

  /** Starts a leadership transfer to `to`, which must be a voter. A follower forwards the request to the leader. */
  transferLeadership(to: MemberId): void {
    const core = this.#core;
    if (core.role !== "leader") {
      if (core.leader === undefined) return;
      send(core, { type: "transfer", from: core.id, to: core.leader, term: core.term, transferee: to });
      return;
    }
    if (to === core.id || !isVoter(core.conf, to) || core.transferee === to) return;
    core.transferee = to;
    core.transferElapsed = 0;
    sendTimeoutNowWhenCaughtUp(core);
  }

  /** Leader: the other active and eligible voter with the highest match index, or undefined when there is none. */
  bestSuccessor(isEligible: (id: MemberId) => boolean = () => true): MemberId | undefined {
    const core = this.#core;
    let best: { id: MemberId; match: number } | undefined;
    for (const [id, progress] of core.progress) {
      if (id === core.id || !isVoter(core.conf, id) || !isEligible(id)) continue;
      if (core.now - progress.activeAtTick >= core.timing.electionTicks) continue;
      if (best === undefined || progress.match > best.match) best = { id, match: progress.match };
    }
    return best?.id;
  }

  /** Reports that the process of `id` exited: its port refuses connections, or it reconnected with a new boot id. */
  peerGone(id: MemberId): void {
    onPeerGone(this.#core, id);
  }

  /** Reports that the connection to `id` was replaced, so messages in flight may be lost. */
  peerReconnected(id: MemberId): void {
    onFollowerReconnected(this.#core, id);
  }

  step(message: Message): void {
    const core = this.#core;
    assert(message.to === core.id, "the message is addressed to this member", { to: message.to, id: core.id });
    if (message.term > core.term && !this.#onHigherTerm(message)) return;
    if (message.term < core.term) {
      this.#onLowerTerm(message);
      return;
    }
    this.#dispatch(message);
  }

  /** Handles a message with a higher term. Returns false when the message must be ignored. */
  #onHigherTerm(message: Message): boolean {
    const core = this.#core;
    if (message.type === "vote" || message.type === "pre-vote") {
      if (!message.transfer && hasLiveLeader(core)) return false;
    }
    if (message.type === "pre-vote") return true; // a pre-vote never changes the receiver's term
    if (message.type === "pre-vote-response" && message.granted) return true;
    const leads = message.type === "append" || message.type === "heartbeat";
    becomeFollower(core, message.term, leads ? message.from : undefined);
    return true;
  }

  #onLowerTerm(message: Message): void {
    const core = this.#core;
    const reply = { from: core.id, to: message.from, term: core.term };
    if (message.type === "append" || message.type === "heartbeat") send(core, { ...reply, type: "newer-term" });
    else if (message.type === "pre-vote") send(core, { ...reply, type: "pre-vote-response", granted: false });
  }

  #dispatch(message: Message): void {
    const core = this.#core;
    switch (message.type) {
      case "vote":
      case "pre-vote":
        return onVoteRequest(core, message satisfies VoteRequest);
      case "vote-response":
      case "pre-vote-response":
        return onVoteResponse(core, message);
      case "append":
        return onAppend(core, message);
      case "heartbeat":
        return onHeartbeat(core, message);
      case "append-accepted":
        if (core.role === "leader") onAccepted(core, message);
        return;
      case "append-rejected":
        if (core.role === "leader") onRejected(core, message);
        return;
      case "heartbeat-response":
        if (core.role === "leader") onHeartbeatResponse(core, message);
        return;
      case "read-index":
        if (core.role === "leader") addRead(core, message.from, message.context);
        return;
      case "read-index-response":
        core.effects.push({ kind: "read-confirmed", context: message.context, index: message.index });
        return;
      case "transfer":
        if (core.role === "leader") this.transferLeadership(message.transferee);
        return;
      case "timeout-now":
        if (core.role !== "leader" && promotable(core)) campaign(core, "transfer");
        return;
      case "newer-term":
        return; // `step` has already handled its term
      default:
        unreachable(message);
    }
  }

  /** Reports that every persist effect up to `ack` is durable. */
  persisted(ack: number): void {
    const core = this.#core;
    while (core.persisting.size > 0 && ack >= core.nextAck - core.persisting.size) {
      const done = must(core.persisting.popFront(), "a write in flight");
      core.log.stableTo(done.lastIndex);
      for (const message of done.toSelf) this.step(message);
    }
    if (core.role === "leader") onOwnStable(core);
  }

  /** Reports that the state machine has applied every entry up to `index`. */
  applied(index: number): void {
    const core = this.#core;
    const from = core.log.applied + 1;
    core.log.appliedTo(index);
    if (from > index) return;
    for (const entry of core.log.slice(from, index, { bytesMax: Infinity, entriesMax: Infinity }))
      if (entry.kind === "membership" && entry.index > this.#confIndex) applyMembership(core, entry.change);
    leaveJointWhenDue(core);
  }

  /** Leader: no active follower needs entries up to this index (snapshots.ts). Infinity when all are caught up. */
  wantedAfter(patienceWith: (id: MemberId) => number = () => 1): number {
    return wantedAfter(this.#core, patienceWith);
  }

  /** The index up to which the log must be compacted to keep at most `bytesMax` of applied entries. */
  appliedWithin(bytesMax: number): number {
    return this.#core.log.appliedWithin(bytesMax);
  }

  /** Discards applied entries up to `index`. The caller must have made the state machine durable up to there. */
  compactTo(index: number): void {
    this.#core.log.compactTo(index);
  }

  /**
   * Handles a snapshot offered by a leader. On true, install it and then call `imageInstalled` or `imageFailed`; the
   * log is frozen until then. False means that it is stale or that another one is being installed.
   */
  offerImage(from: MemberId, leaderTerm: number, mark: SnapshotMark): boolean {
    return onSnapshotOffer(this.#core, { from, leaderTerm, mark });
  }

  /** Reports that the accepted snapshot is installed. */
  imageInstalled(): void {
    onSnapshotInstalled(this.#core);
    this.#confIndex = this.#core.log.applied; // the snapshot may predate a new member's initial configuration
  }

  /** Reports that the snapshot could not be installed and the state machine is unchanged. */
  imageFailed(): void {
    this.#core.installing = undefined;
  }

  /** Reports the outcome of a `send-snapshot` effect. */
  snapshotSent(to: MemberId, delivered: boolean): void {
    onSnapshotSent(this.#core, to, delivered);
  }

  /** The effects to execute, in order (`effects.ts`). Call it after every batch of inputs until it returns none. */
  takeEffects(): Effect[] {
    return takeEffects(this.#core);
  }
}
