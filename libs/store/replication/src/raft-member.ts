// The main loop of one member, which drives the Raft core. Inputs (messages, ticks, proposals, write completions) enter
// the core as they arrive. Once per turn of the event loop its effects are executed: send, persist, apply. Inputs that
// arrive together form one batch, and no tick or message waits for the disk.
import { AppError, logIndex, term as toTerm } from "@keelson/base";
import { type Effect, type Entry, type PersistEffect, Raft, type RaftView } from "@keelson/raft";
import { Applier } from "./applier.ts";
import type { RaftGroupOptions, RaftStatus } from "./contract.ts";
import type { Handover } from "./handover.ts";
import type { Member, MemberId } from "./member.ts";
import { decodeMemberChange, encodeLogMark, type LogMark, toConfChange } from "./membership.ts";
import { Outbox } from "./outbox.ts";
import type { PeerRecords } from "./peer-records.ts";
import { peerAddress, type PeerMessage } from "./peer-transport.ts";
import { isDuplicate, ProposalIntake } from "./proposal-intake.ts";
import type { ProposalTracker } from "./proposal-tracker.ts";
import { encodeProposal, type ForwardedProposal, type ProposalAnswer, proposerMark } from "./proposals.ts";
import { persistRecords } from "./persist-records.ts";
import type { ReadTracker } from "./read-tracker.ts";
import { type SnapshotHeader, withStallTimeout } from "./snapshot-header.ts";
import { SnapshotSends } from "./snapshot-sends.ts";
import { validateMemberChange } from "./validate-member-change.ts";
import { readersRememberedMs, removedLingerMs } from "./limits.ts";
import type { WalWriter } from "./wal-writer.ts";

/** What `createRaftGroup` opens and builds. The classes around the loop read it from `RaftMember.parts`. */
export interface MemberParts {
  readonly options: RaftGroupOptions;
  readonly electionMs: number;
  readonly bootId: bigint;
  readonly incarnation: bigint;
  /** The log was empty when this process started. */
  readonly isNew: boolean;
  readonly raft: Raft;
  readonly wal: WalWriter;
  readonly peerRecords: PeerRecords;
  readonly proposals: ProposalTracker;
  readonly reads: ReadTracker;
  readonly handover: Handover;
  readonly members: readonly Member[];
  /** Membership entries up to here are in `members` already. */
  readonly confIndex: number;
}

/** How each result of the core's `propose` is answered. After `not-leader` the origin tries again. */
const outcomes = {
  appended: "accepted",
  "not-leader": "not-leader",
  transferring: "not-leader",
  busy: "not-leader",
  overloaded: "overloaded",
  refused: "refused",
} as const;

export class RaftMember {
  readonly parts: MemberParts;
  readonly raft: Raft;
  readonly #intake = new ProposalIntake();
  readonly #outbox: Outbox;
  readonly applier: Applier;
  readonly snapshots = new SnapshotSends(this);
  /** The prefix of the entries that this process proposes. */
  readonly #mark: Uint8Array;
  readonly #statusCallbacks = new Set<(status: RaftStatus) => void>();
  /** Called after a batch was applied. */
  onApplied: (index: number) => void = () => {};
  #members: readonly Member[];
  /** Membership entries up to this index are already in `#members`. */
  #confIndex: number;
  /** The term of the last committed entry that the proposals were compared with. */
  #committedTerm: number;
  /** Counts the snapshots that leaders have begun to send. */
  #snapshotOffers = 0;
  /** When a linearizable read was last confirmed. */
  #readAtMs = Number.NEGATIVE_INFINITY;
  #scheduled = false;
  #ended = false;
  #reported: RaftStatus | undefined;

  constructor(parts: MemberParts) {
    this.parts = parts;
    this.raft = parts.raft;
    const { clock, transport, hasWatchers } = parts.options;
    this.#outbox = new Outbox({
      clock,
      send: (to, messages) => {
        if (!this.#ended) transport.send(to, messages);
      },
      isQuorumWith: (isChosen) => parts.raft.canCommitWith(isChosen),
      acceptsBatches: () => hasWatchers?.() === false && this.#now() - this.#readAtMs > readersRememberedMs,
    });
    this.#mark = proposerMark(parts.raft.view().id, parts.bootId);
    this.#members = parts.members;
    this.#confIndex = parts.confIndex;
    this.#committedTerm = parts.raft.termAt(parts.raft.view().applied) ?? 0;
    this.applier = new Applier({
      ...parts,
      position: () => ({ mark: this.#mark, members: this.#members, confIndex: this.#confIndex }),
      onMembers: (members) => this.#adoptMembers(members),
      onApplied: (last) => {
        this.#resendLostProposals(last);
        this.onApplied(last.index);
      },
      // A lease renewal that was lost with its leader must not wait until a large entry has been applied.
      onForeseen: (last) => this.#resendLostProposals(last),
      guarded: (step) => this.#unlessEnded(step),
    });
    parts.options.stateMachine.commitAfter?.(() => !parts.raft.isApplyingUnstable || parts.wal.whenDurable());
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  /** The last reported status, cached for callers that need it on every request. */
  get cachedStatus(): RaftStatus {
    return this.#reported ?? this.status();
  }

  status(): RaftStatus {
    const view = this.raft.view();
    return {
      memberId: view.id,
      clusterId: this.parts.options.config.clusterId,
      role: view.role,
      isLearner: view.isLearner,
      leader: this.#usableLeader(view),
      term: toTerm(view.term),
      commitIndex: logIndex(view.committed),
      appliedIndex: logIndex(view.applied),
      lastIndex: logIndex(view.lastIndex),
      members: this.#members,
    };
  }

  onStatus(callback: (status: RaftStatus) => void): () => void {
    this.#statusCallbacks.add(callback);
    return () => this.#statusCallbacks.delete(callback);
  }

  /** Schedules a turn of the loop. Call it after every input. */
  wake(): void {
    if (this.#scheduled || this.#ended) return;
    this.#scheduled = true;
    this.parts.options.clock.soon(() => {
      this.#scheduled = false;
      this.#unlessEnded(() => this.#turn());
    });
  }

  #unlessEnded(step: () => void): void {
    if (!this.#ended) this.guarded(step);
  }

  /** Runs a step that changes the core. An error leaves the core in an unknown state, and so ends the member. */
  guarded(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.fatal(error);
    }
  }

  /** Ends the loop; nothing is sent or applied afterwards. */
  end(): void {
    this.#ended = true;
  }

  fatal(error: unknown): void {
    if (this.#ended) return;
    this.#ended = true;
    this.parts.options.onFatal(error);
  }

  receive(from: MemberId, messages: readonly PeerMessage[]): void {
    for (const message of messages) {
      switch (message.kind) {
        case "raft":
          if (message.message.from !== from || message.message.to !== this.raft.view().id) break;
          this.raft.step(message.message);
          if (message.message.type === "append-accepted")
            this.#outbox.batches.accepted(message.message, message.acceptsBatches === true);
          break;
        case "proposals":
          this.#takeForwarded(from, message);
          break;
        case "proposal-answers":
          if (message.bootId !== this.parts.bootId) break;
          for (const answer of message.answers) {
            this.parts.proposals.answered({ from, term: message.term }, answer, this.#now());
          }
      }
    }
    this.wake();
  }

  connected(peer: MemberId): void {
    this.raft.peerReconnected(peer);
    const view = this.raft.view();
    if (view.leader === peer && peer !== view.id)
      this.#forward(view, this.parts.proposals.unconfirmed(peer, view.term));
    this.wake();
  }

  /** Receives a snapshot. Resolves when it is installed or declined. */
  async installSnapshot(from: MemberId, header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { raft } = this;
    const { stateMachine, clock } = this.parts.options;
    const { index, term, confState: conf, members, leaderTerm } = header;
    // The two would write to the same state. The leader tries again.
    if (this.applier.isBehind) throw new AppError("raft.overloaded", "entries are being applied", { retryable: true });
    const offer = ++this.#snapshotOffers;
    const isSuperseded = (): boolean => offer < this.#snapshotOffers || raft.view().term > leaderTerm;
    const accepted = raft.offerImage(from, leaderTerm, { index, term, conf });
    this.wake();
    if (!accepted) return;
    try {
      const data = encodeLogMark({ conf, members, confIndex: index }, this.parts.incarnation);
      await new Promise<void>((resolve) => this.parts.wal.append([{ kind: "restoring", index, term, data }], resolve));
      const position = { index: logIndex(index), term: toTerm(term) };
      await stateMachine.installSnapshot(position, withStallTimeout(chunks, { clock, isSuperseded }));
    } catch (error) {
      raft.imageFailed();
      this.wake();
      throw error;
    }
    this.#adoptMembers(members);
    this.#confIndex = index;
    this.#committedTerm = term;
    raft.imageInstalled();
    this.parts.proposals.snapshotInstalled();
    this.onApplied(index);
    this.wake();
  }

  #turn(): void {
    this.#handOutProposals();
    this.parts.reads.ask(this.#now(), (context) => this.raft.readIndex(context));
    this.raft.mayApplyUnstable = this.#mayApplyUnstable();
    for (const effect of this.raft.takeEffects()) this.#execute(effect);
    this.applier.answerAhead();
    this.#outbox.flush();
    this.#reportStatus();
  }

  /**
   * The state machine's commits then wait for the WAL. So the WAL must not wait for space, which only such a commit might
   * free. A learner is left out, because a replica records on disk how far it has come.
   */
  #mayApplyUnstable(): boolean {
    const { options, wal } = this.parts;
    return options.stateMachine.commitAfter !== undefined && wal.hasRoom && !this.cachedStatus.isLearner;
  }

  #execute(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        this.#outbox.addRaft(effect.messages);
        return;
      case "persist":
        this.#outbox.flush(); // send first, so that the leader replicates while it writes
        this.#persist(effect);
        return;
      case "commit":
        this.#outbox.flush();
        this.applier.apply(effect.entries);
        return;
      case "read-confirmed":
        this.#readAtMs = this.#now();
        this.parts.reads.confirmed(effect.context, effect.index);
        return;
      case "read-dropped":
        this.parts.reads.dropped(effect.context);
        return;
      case "send-snapshot":
        this.snapshots.start(effect.to);
        return;
    }
  }

  #persist(effect: PersistEffect): void {
    const records = persistRecords(effect, { members: this.#members, incarnation: this.parts.incarnation });
    const begunMs = this.#now();
    const last = effect.entries.at(-1)?.index;
    this.parts.wal.append(records, () => {
      if (this.#ended) return;
      if (last !== undefined) this.parts.handover.wrote(last, this.#now() - begunMs, this.#now());
      this.#outbox.addRaft(effect.messages);
      this.#outbox.flush();
      this.raft.persisted(effect.ack);
      this.wake();
    });
  }

  /** Call it when the entries up to this one were applied or foreseen. */
  #resendLostProposals({ term }: Entry): void {
    this.wake();
    if (term <= this.#committedTerm) return;
    this.#committedTerm = term;
    this.parts.proposals.termCommitted(term, this.#now());
  }

  #adoptMembers(members: readonly Member[]): void {
    if (members === this.#members) return;
    const me = this.raft.view().id;
    const removed = isAmong(this.#members, me) && !isAmong(members, me);
    this.#members = members;
    this.updateTransportPeers();
    if (removed) this.parts.options.clock.after(removedLingerMs, () => this.removed());
  }

  /** Stops this member because the cluster has removed it. */
  removed(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.parts.options.onRemoved?.();
  }

  /** This member's view of the membership. `confIndex` is the last applied index. */
  describe(): LogMark {
    const { conf, applied } = this.raft.view();
    return { conf, members: this.#members, confIndex: Math.max(applied, this.#confIndex) };
  }

  /** Appends waiting proposals to the local log, or forwards them to the leader. */
  #handOutProposals(): void {
    const { proposals } = this.parts;
    if (!proposals.wantsHandOut(this.#now())) return;
    const view = this.raft.view();
    if (view.role === "leader") {
      proposals.handOut(view.term, view.id, (proposal) => this.#appendOwn(view.term, proposal));
    } else if (view.leader !== undefined) {
      const batch: ForwardedProposal[] = [];
      proposals.handOut(view.term, view.leader, (proposal) => {
        batch.push(proposal);
        return true;
      });
      this.#forward(view, batch);
    }
  }

  /** Returns false if the proposal has to wait. */
  #appendOwn(term: number, proposal: ForwardedProposal): boolean {
    const answer = this.#append(term, this.#mark, proposal);
    this.parts.proposals.failIfRejected(answer);
    return answer.outcome !== "not-leader";
  }

  /** What was sent before a connection broke may be lost: `connected` sends it again. */
  #forward(view: RaftView, batch: readonly ForwardedProposal[]): void {
    if (batch.length === 0 || view.leader === undefined) return;
    const { bootId, proposals, options } = this.parts;
    options.transport.send(view.leader, [
      { kind: "proposals", bootId, term: view.term, lowest: proposals.lowest, proposals: batch },
    ]);
  }

  #takeForwarded(from: MemberId, message: Extract<PeerMessage, { kind: "proposals" }>): void {
    const { bootId, term, lowest, proposals } = message;
    const view = this.raft.view();
    const isAddressee = view.role === "leader" && view.term === term;
    const origin = isAddressee ? this.#intake.of(term, { member: from, bootId, lowest }) : undefined;
    const mark = proposerMark(from, bootId);
    const answers = proposals.map((proposal): ProposalAnswer => {
      const { sequence } = proposal;
      if (origin === undefined) return { sequence, outcome: "not-leader", why: "" };
      if (isDuplicate(origin, sequence)) return { sequence, outcome: "accepted", why: "" };
      const answer = this.#append(term, mark, proposal);
      if (answer.outcome === "accepted") {
        origin.appended.add(sequence);
        this.#outbox.batches.awaited(from, this.raft.view().lastIndex);
      }
      return answer;
    });
    this.#outbox.add(from, { kind: "proposal-answers", bootId, term, answers });
  }

  /** Appends a proposal as the leader of `term`. */
  #append(term: number, mark: Uint8Array, { sequence, kind, payload }: ForwardedProposal): ProposalAnswer {
    const { config, proposalFilter, proposalStamp } = this.parts.options;
    if (config.isStateLost === true) return { sequence, outcome: "not-leader", why: "" }; // it is about to hand over
    let result;
    if (kind === "membership") {
      const change = decodeMemberChange(payload);
      result =
        validateMemberChange(this.raft, change, { ...config, members: this.#members }) ??
        this.raft.propose({ kind, data: encodeProposal(mark, sequence, payload), change: toConfChange(change) });
    } else {
      const filtered = proposalFilter?.(payload, term, this.raft.view().lastIndex + 1) ?? payload;
      result = this.raft.propose({ kind, data: encodeProposal(mark, sequence, filtered, proposalStamp?.(term)) });
    }
    return { sequence, outcome: outcomes[result.kind], why: result.kind === "refused" ? result.why : "" };
  }

  /** Gives the transport the peers and this member's own URLs, which its entry may not contain yet. */
  updateTransportPeers(): void {
    const { transport, config } = this.parts.options;
    const me = this.raft.view().id;
    const peers = this.#members.filter((member) => member.id !== me);
    const known = this.#members.find((member) => member.id === me)?.peerUrls ?? [];
    const told = config.self.tellsPeerUrls === true ? config.self.peerUrls : [];
    transport.setPeers(peers.map(peerAddress), [...new Set([...told, ...known])]);
  }

  #reportStatus(): void {
    const view = this.raft.view();
    const { role, term } = view;
    const leader = this.#usableLeader(view);
    const reported = this.#reported;
    const members = this.#members;
    if (reported?.role === role && reported.leader === leader && reported.term === term && reported.members === members)
      return;
    if (reported?.leader !== leader || reported?.term !== term) {
      this.parts.reads.leaderChanged();
      this.parts.proposals.leaderChanged();
      this.wake();
    }
    const status = this.status();
    this.#reported = status;
    for (const callback of this.#statusCallbacks) callback(status);
  }

  /** A member whose WAL is full falls behind. It reports no leader, so that its clients move to another member. */
  #usableLeader(view: RaftView): MemberId | undefined {
    return this.parts.wal.isFull ? undefined : view.leader;
  }

  #now(): number {
    return this.parts.options.clock.monoMs();
  }
}

function isAmong(members: readonly Member[], id: MemberId): boolean {
  return members.some((member) => member.id === id);
}
