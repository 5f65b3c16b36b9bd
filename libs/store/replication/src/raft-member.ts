// The main loop of one member, which drives the Raft core. Inputs (messages, ticks, proposals, write completions) enter
// the core as they arrive. Once per turn of the event loop its effects are executed: send, persist, apply. Inputs that
// arrive together form one batch, and no tick or message waits for the disk.
import { AppError, logIndex, term as toTerm } from "@keelson/base";
import { type Effect, type Entry, type PersistEffect, Raft, type RaftView } from "@keelson/raft";
import type { WalRecord } from "@keelson/wal";
import { Applier } from "./applier.ts";
import type { RaftGroupOptions, RaftStatus } from "./contract.ts";
import type { Handover } from "./handover.ts";
import type { Member, MemberId } from "./member.ts";
import { decodeMemberChange, encodeLogMark, type LogMark, toConfChange } from "./membership.ts";
import { Outbox } from "./outbox.ts";
import { peerAddress, type PeerMessage } from "./peer-transport.ts";
import { ProposalIntake } from "./proposal-intake.ts";
import { overloaded, type ProposalTracker, refused } from "./proposal-tracker.ts";
import { encodeProposal, type ForwardedProposal, type ProposalAnswer, proposerMark } from "./proposals.ts";
import { persistRecords } from "./persist-records.ts";
import type { ReadTracker } from "./read-tracker.ts";
import { type SnapshotHeader, withStallTimeout } from "./snapshot-header.ts";
import { SnapshotSends } from "./snapshot-sends.ts";
import { validateMemberChange } from "./validate-member-change.ts";
import { readersRememberedMs, removedLingerMs } from "./limits.ts";
import type { WalWriter } from "./wal-writer.ts";

export interface MemberParts {
  readonly options: RaftGroupOptions;
  readonly bootId: bigint;
  readonly incarnation: bigint;
  readonly raft: Raft;
  readonly wal: WalWriter;
  readonly proposals: ProposalTracker;
  readonly reads: ReadTracker;
  readonly handover: Handover;
  readonly members: readonly Member[];
  /** Membership entries up to here are in `members` already. */
  readonly confIndex: number;
}

export class RaftMember {
  readonly #parts: MemberParts;
  readonly #intake = new ProposalIntake();
  readonly #outbox: Outbox;
  readonly applier: Applier;
  readonly snapshots: SnapshotSends;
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
  #reported: { role: string; leader: MemberId | undefined; term: number; members: readonly Member[] } | undefined;
  #cachedStatus: { readonly leader: MemberId | undefined; readonly isLearner: boolean };

  constructor(parts: MemberParts) {
    this.#parts = parts;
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
    this.#cachedStatus = parts.raft.view();
    this.#members = parts.members;
    this.#confIndex = parts.confIndex;
    this.#committedTerm = parts.raft.termAt(parts.raft.view().applied) ?? 0;
    this.snapshots = new SnapshotSends({ ...parts, members: () => this.#members, wake: () => this.wake() });
    this.applier = new Applier({
      ...parts,
      position: () => ({ mark: this.#mark, members: this.#members, confIndex: this.#confIndex }),
      onMembers: (members) => this.#adoptMembers(members),
      onApplied: (last) => this.#applied(last),
      onForeseen: (last) => this.#foreseen(last),
      guarded: (step) => this.#unlessEnded(step),
    });
  }

  get raft(): Raft {
    return this.#parts.raft;
  }
  get members(): readonly Member[] {
    return this.#members;
  }

  /** The last reported status, cached for callers that need it on every request. */
  get cachedStatus(): { readonly leader: MemberId | undefined; readonly isLearner: boolean } {
    return this.#cachedStatus;
  }

  status(): RaftStatus {
    const view = this.raft.view();
    return {
      memberId: view.id,
      clusterId: this.#parts.options.config.clusterId,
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
    this.#parts.options.clock.soon(() => {
      this.#scheduled = false;
      this.#unlessEnded(() => this.#turn());
    });
  }

  #unlessEnded(step: () => void): void {
    try {
      if (!this.#ended) step();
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
    this.#parts.options.onFatal(error);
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
          if (message.bootId !== this.#parts.bootId) break;
          for (const answer of message.answers) {
            this.#parts.proposals.answered({ from, term: message.term }, answer, this.#now());
          }
      }
    }
    this.wake();
  }

  connected(peer: MemberId): void {
    this.raft.peerReconnected(peer);
    const view = this.raft.view();
    if (view.leader === peer && peer !== view.id)
      this.#forward(view, this.#parts.proposals.unconfirmed(peer, view.term));
    this.wake();
  }

  /** Receives a snapshot. Resolves when it is installed or declined. */
  async installSnapshot(from: MemberId, header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { raft } = this;
    const { stateMachine, wal, clock } = { ...this.#parts, ...this.#parts.options };
    // The two would write to the same state. The leader tries again.
    if (this.applier.isBehind) throw new AppError("raft.overloaded", "entries are being applied", { retryable: true });
    const offer = ++this.#snapshotOffers;
    const isSuperseded = (): boolean => offer < this.#snapshotOffers || raft.view().term > header.leaderTerm;
    const accepted = raft.offerImage(from, header.leaderTerm, {
      index: header.index,
      term: header.term,
      conf: header.confState,
    });
    this.wake();
    if (!accepted) return;
    try {
      const mark = { conf: header.confState, members: header.members, confIndex: header.index };
      const data = encodeLogMark(mark, this.#parts.incarnation);
      const intent: WalRecord = { kind: "restoring", index: header.index, term: header.term, data };
      await new Promise<void>((resolve) => wal.append([intent], resolve));
      const position = { index: logIndex(header.index), term: toTerm(header.term) };
      await stateMachine.installSnapshot(position, withStallTimeout(chunks, { clock, isSuperseded }));
    } catch (error) {
      raft.imageFailed();
      this.wake();
      throw error;
    }
    this.#adoptMembers(header.members);
    this.#confIndex = header.index;
    this.#committedTerm = header.term;
    raft.imageInstalled();
    this.#parts.proposals.imageInstalled();
    this.onApplied(header.index);
    this.wake();
  }

  #turn(): void {
    this.#handOutProposals();
    this.#parts.reads.ask(this.#now(), (context) => this.raft.readIndex(context));
    for (const effect of this.raft.takeEffects()) this.#execute(effect);
    this.applier.answerAhead();
    this.#outbox.flush();
    this.#reportStatus();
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
        this.#parts.reads.confirmed(effect.context, effect.index);
        return;
      case "read-dropped":
        this.#parts.reads.dropped(effect.context);
        return;
      case "send-snapshot":
        this.snapshots.start(effect.to);
        return;
    }
  }

  #persist(effect: PersistEffect): void {
    const records = persistRecords(effect, { members: this.#members, incarnation: this.#parts.incarnation });
    const begunMs = this.#now();
    const last = effect.entries.at(-1)?.index;
    this.#parts.wal.append(records, () => {
      if (this.#ended) return;
      if (last !== undefined) this.#parts.handover.wrote(last, this.#now() - begunMs, this.#now());
      this.#outbox.addRaft(effect.messages);
      this.#outbox.flush();
      this.raft.persisted(effect.ack);
      this.wake();
    });
  }

  #applied(last: Entry): void {
    this.#resendLostProposals(last);
    this.onApplied(last.index);
    this.wake();
  }

  /** A lease renewal that was lost with its leader must not wait until a large entry has been applied. */
  #foreseen(last: Entry): void {
    this.#resendLostProposals(last);
    this.wake();
  }

  #resendLostProposals({ term }: Entry): void {
    if (term <= this.#committedTerm) return;
    this.#committedTerm = term;
    this.#parts.proposals.termCommitted(term, this.#now());
  }

  #adoptMembers(members: readonly Member[]): void {
    if (members === this.#members) return;
    const me = this.raft.view().id;
    const removed = isAmong(this.#members, me) && !isAmong(members, me);
    this.#members = members;
    this.updateTransportPeers();
    if (removed) this.#parts.options.clock.after(removedLingerMs, () => this.removed());
  }

  /** Stops this member because the cluster has removed it. */
  removed(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#parts.options.onRemoved?.();
  }

  /** This member's view of the membership. `confIndex` is the last applied index. */
  describe(): LogMark {
    const { conf, applied } = this.raft.view();
    return { conf, members: this.#members, confIndex: Math.max(applied, this.#confIndex) };
  }

  /** Appends waiting proposals to the local log, or forwards them to the leader. */
  #handOutProposals(): void {
    const { proposals } = this.#parts;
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

  #appendOwn(term: number, proposal: ForwardedProposal): boolean {
    const { proposals } = this.#parts;
    const answer = this.#append(term, this.#mark, proposal);
    if (answer.outcome === "not-leader") return false;
    if (answer.outcome === "overloaded") proposals.fail(proposal.sequence, overloaded());
    else if (answer.outcome === "refused") proposals.fail(proposal.sequence, refused(answer.why));
    return true;
  }

  /** What was sent before a connection broke may be lost: `connected` sends it again. */
  #forward(view: RaftView, batch: readonly ForwardedProposal[]): void {
    if (batch.length === 0 || view.leader === undefined) return;
    const { bootId, proposals, options } = this.#parts;
    options.transport.send(view.leader, [
      { kind: "proposals", bootId, term: view.term, lowest: proposals.lowest, proposals: batch },
    ]);
  }

  #takeForwarded(from: MemberId, message: Extract<PeerMessage, { kind: "proposals" }>): void {
    const view = this.raft.view();
    const { bootId, lowest } = message;
    const mine = view.role === "leader" && view.term === message.term;
    if (mine) this.#intake.begin(view.term, { member: from, bootId, lowest });
    const answers: ProposalAnswer[] = [];
    const mark = proposerMark(from, bootId);
    for (const proposal of message.proposals) {
      const { sequence } = proposal;
      if (!mine) answers.push({ sequence, outcome: "not-leader", why: "" });
      else if (this.#intake.isDuplicate(from, bootId, sequence))
        answers.push({ sequence, outcome: "accepted", why: "" });
      else {
        const answer = this.#append(view.term, mark, proposal);
        if (answer.outcome === "accepted") {
          this.#intake.took(from, bootId, sequence);
          this.#outbox.notices.awaited(from, this.raft.view().lastIndex);
        }
        answers.push(answer);
      }
    }
    this.#outbox.add(from, { kind: "proposal-answers", bootId, term: message.term, answers });
  }

  /** Appends a proposal as the leader of `term`. */
  #append(term: number, mark: Uint8Array, proposal: ForwardedProposal): ProposalAnswer {
    const { sequence } = proposal;
    const refuse = (why: string): ProposalAnswer => ({ sequence, outcome: "refused", why });
    let result;
    if (proposal.kind === "membership") {
      const change = decodeMemberChange(proposal.payload);
      const { strictReconfigCheck: strict = true, maxLearners } = this.#parts.options.config;
      const verdict = validateMemberChange(this.raft, this.#members, { change, strict, maxLearners });
      if (verdict.kind === "refuse") return refuse(verdict.why);
      if (verdict.kind === "later") return { sequence, outcome: "not-leader", why: "" };
      const data = encodeProposal(mark, sequence, proposal.payload);
      result = this.raft.propose({ kind: "membership", data, change: toConfChange(change) });
    } else {
      const { proposalFilter, proposalStamp } = this.#parts.options;
      const payload = proposalFilter?.(proposal.payload, term, this.raft.view().lastIndex + 1) ?? proposal.payload;
      const stamp = proposalStamp?.(term);
      result = this.raft.propose({ kind: "command", data: encodeProposal(mark, sequence, payload, stamp) });
    }
    switch (result.kind) {
      case "appended":
        return { sequence, outcome: "accepted", why: "" };
      case "not-leader":
      case "transferring":
      case "busy":
        return { sequence, outcome: "not-leader", why: "" };
      case "overloaded":
        return { sequence, outcome: "overloaded", why: "" };
      case "refused":
        return refuse(result.why);
    }
  }

  /** Gives the transport the peers and this member's own URLs, which its entry may not contain yet. */
  updateTransportPeers(): void {
    const { transport, config } = this.#parts.options;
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
      this.#parts.reads.leaderChanged();
      this.#parts.proposals.leaderChanged();
      this.wake();
    }
    this.#reported = { role, leader, term, members };
    const status = this.status();
    this.#cachedStatus = status;
    for (const callback of this.#statusCallbacks) callback(status);
  }

  /** A member whose WAL is full falls behind. It reports no leader, so that its clients move to another member. */
  #usableLeader(view: RaftView): MemberId | undefined {
    return this.#parts.wal.isFull ? undefined : view.leader;
  }

  #now(): number {
    return this.#parts.options.clock.monoMs();
  }
}

function isAmong(members: readonly Member[], id: MemberId): boolean {
  return members.some((member) => member.id === id);
}
