// `createRaftGroup`: opens the log, restores the member, joins its peers and keeps it running: ticks, deadlines,
// compaction, giving up leadership when it cannot do the work, announcing its own name and URLs.
import { AppError, createPrng, type LogIndex, messageOf, toHex } from "@keelson/base";
import type { Timer } from "@keelson/ports";
import { Raft } from "@keelson/raft";
import { MembershipGuard } from "./membership-guard.ts";
import { Compaction } from "./compaction.ts";
import type { ProposalWaiter, RaftGroup, RaftGroupOptions, RaftStatus } from "./contract.ts";
import { restoreAlone } from "./force-new-cluster.ts";
import type { Member, MemberChange, MemberId } from "./member.ts";
import {
  announceRetryMs,
  catchUpTicksMax,
  checkQuorumTimeouts,
  diskStallMs,
  transferTimeoutMs,
  idleFractionMax,
  soleMemberIdleMs,
  tickMs,
} from "./limits.ts";
import { encodeMemberChange } from "./membership.ts";
import { OwnEntry } from "./own-entry.ts";
import { AdaptiveTimeout } from "./adaptive-timeout.ts";
import { ApplyWaiters } from "./apply-waiters.ts";
import { registerGroupMetrics } from "./group-metrics.ts";
import { Handover } from "./handover.ts";
import { openPeerRecords, type PeerRecords } from "./peer-records.ts";
import { ProposalTracker, stopped } from "./proposal-tracker.ts";
import { peerAddress, type PeerHandler } from "./peer-transport.ts";
import { RaftMember } from "./raft-member.ts";
import { ReadTracker } from "./read-tracker.ts";
import { requireStateMatchesLog, restoreMember } from "./restore.ts";
import { openWal, type WalWriter } from "./wal-writer.ts";

/**
 * Starts a member. Rejects with AppError `wal.damaged`, `wal.foreign` or `raft.state-mismatch` when the directory
 * cannot be used, `raft.data-lost` when a peer has recorded a different data directory for this member, and with the
 * transport's error when it cannot listen.
 */
export async function createRaftGroup(options: RaftGroupOptions): Promise<RaftGroup> {
  const { config, clock, disk, telemetry, stateMachine, entropy } = options;
  const owner = { clusterId: config.clusterId, memberId: config.memberId };
  const { recovered, wal } = await openWal({
    disk,
    clock,
    telemetry,
    directory: config.directory,
    owner,
    onFatal: options.onFatal,
    segmentBytes: config.walSegmentBytes,
    judge: (log) => requireStateMatchesLog(log, stateMachine.appliedIndex),
  });
  const identity = new DataView(entropy.bytes(24).slice().buffer);
  const peerRecords = await openPeerRecords(disk, config.directory);
  const first = {
    members: config.initialMembers,
    confIndex: config.initialConfIndex ?? 0,
    incarnation: identity.getBigUint64(16) | 1n,
    keptIncarnation: peerRecords.own,
  };
  const restored =
    config.alone === true
      ? await restoreAlone(options, { recovered, wal }, first)
      : restoreMember(recovered, stateMachine.appliedIndex, first);
  if (restored.firstRecords.length > 0)
    await new Promise<void>((resolve) => wal.append(restored.firstRecords, resolve));
  await peerRecords.saveOwn(restored.incarnation);
  const electionMs = config.electionMs ?? 300;
  const raft = new Raft({
    id: config.memberId,
    timing: {
      heartbeatTicks: Math.max(1, Math.round((config.heartbeatMs ?? 50) / tickMs)),
      electionTicks: Math.max(2, Math.round(electionMs / tickMs)),
      successionTicks: 3,
      checkQuorumTimeouts,
    },
    prng: createPrng(toHex(entropy.bytes(16))),
    ...restored,
  });
  const bootId = identity.getBigUint64(0) | 1n;
  const leaderWaitMs = config.leaderWaitMs ?? 1_000 + 2 * electionMs;
  const proposals = new ProposalTracker(leaderWaitMs);
  const reads = new ReadTracker({ firstContext: identity.getBigUint64(8), retryMs: electionMs / 2, leaderWaitMs });
  const avoidsLeadership = config.avoidsLeadership === true;
  const handover = new Handover({ raft, logger: telemetry.logger, electionMs, avoidsLeadership });
  const member = new RaftMember({ options, bootId, raft, wal, proposals, reads, handover, ...restored });
  const { incarnation, isNew } = restored;
  const guard = new MembershipGuard({ options, member, peerRecords, incarnation, electionMs });
  const parts = { options, member, wal, peerRecords, guard, handover, incarnation, proposals, reads, electionMs };
  const group = new Group(parts);
  try {
    await group.start({ bootId, isNew });
  } catch (error) {
    await group.stop();
    throw error;
  }
  return group;
}

interface GroupParts {
  readonly options: RaftGroupOptions;
  readonly member: RaftMember;
  readonly wal: WalWriter;
  readonly peerRecords: PeerRecords;
  readonly guard: MembershipGuard;
  readonly handover: Handover;
  readonly incarnation: bigint;
  readonly proposals: ProposalTracker;
  readonly reads: ReadTracker;
  readonly electionMs: number;
}

class Group implements RaftGroup {
  readonly #parts: GroupParts;
  readonly #requestTimeoutMs: number;
  readonly #compaction: Compaction;
  readonly #entry: OwnEntry;
  readonly #applyWaiters = new ApplyWaiters();
  #timer: Timer | undefined;
  readonly #adaptiveTimeout: AdaptiveTimeout;
  #lastTickMs = 0;
  /** Ticks deferred while idle. No timer is due during them. */
  #deferredTicks = 0;
  /** When deadlines, the disk and the membership were last checked. */
  #checkedMs = 0;
  #announcing = false;
  #stopping = false;
  /** While the peers are being asked whether this member has lost its data, their messages are ignored. */
  #checkingForDataLoss = false;

  constructor(parts: GroupParts) {
    this.#parts = parts;
    this.#requestTimeoutMs = 5_000 + 2 * parts.electionMs;
    const { term } = parts.member.raft.view();
    this.#adaptiveTimeout = new AdaptiveTimeout(parts.electionMs, { nowMs: this.#now(), term });
    this.#compaction = new Compaction(parts);
    const { peerRecords, member, options } = parts;
    this.#entry = new OwnEntry({ config: options.config, peerRecords, onFatal: (error) => member.fatal(error) });
  }

  async start(own: { readonly bootId: bigint; readonly isNew: boolean }): Promise<void> {
    const { options, member, incarnation } = this.#parts;
    const { config, transport } = options;
    member.onApplied = (index) => this.#onApplied(index);
    registerGroupMetrics(options.telemetry.metrics, { ...this.#parts, timeout: this.#adaptiveTimeout });
    const { clusterId, memberId, avoidsLeadership = false } = config;
    const peers = member.members.filter((m) => m.id !== memberId).map(peerAddress);
    this.#checkingForDataLoss = own.isNew;
    await transport.start({ clusterId, memberId, bootId: own.bootId, incarnation, avoidsLeadership }, this.#handler());
    if (own.isNew) await this.#parts.guard.checkForDataLoss(peers);
    this.#checkingForDataLoss = false;
    member.updateTransportPeers();
    member.onStatus((status) => {
      this.#adaptiveTimeout.starvation.turn(this.#now());
      this.#logStatus(status);
      this.#endIdle();
    });
    if (member.members.length === 1) member.raft.campaign();
    this.#lastTickMs = options.clock.monoMs();
    this.#scheduleTick();
    member.wake();
  }

  #handler(): PeerHandler {
    const { options, member, peerRecords, guard, handover } = this.#parts;
    return {
      onGreeting: (from, incarnation, avoidsLeadership = false) => {
        handover.greeted(from, avoidsLeadership);
        return guard.meet(from, incarnation);
      },
      isKnownAs: (peer, incarnation) => peerRecords.isKnownAs(peer, incarnation),
      onDisowned: (by) => guard.rejectedBy(by),
      onMessages: (from, messages) => {
        if (this.#checkingForDataLoss || this.#parts.wal.isFull) return; // behind a full WAL they would pile up
        const { leader, role } = member.raft.view();
        if (leader === from || role === "leader") this.#adaptiveTimeout.starvation.heard(this.#now());
        this.#guarded(() => {
          this.#deliverDeferredTicks();
          member.receive(from, messages);
          if (role === "follower") this.#extendIdle();
        });
      },
      onConnected: (peer) => this.#guarded(() => member.connected(peer)),
      onGone: (peer) =>
        this.#guarded(() => {
          options.telemetry.logger.log("info", "peer process ended", { peer: peer.toString(16) });
          this.#endIdle();
          member.raft.peerGone(peer);
          member.wake();
        }),
      onDescribe: () => ({ mark: member.describe(), met: peerRecords.met }),
      onStateHash: (revision) => options.stateHash?.(revision),
      onPrepareSnapshot: () => options.stateMachine.snapshotRequest?.(),
      onSnapshot: (from, header, chunks) => member.installSnapshot(from, header, chunks),
    };
  }

  propose(payload: Uint8Array, options: { readonly timeoutMs?: number } = {}): Promise<LogIndex> {
    return this.#submit("command", payload, options.timeoutMs);
  }

  submit(payload: Uint8Array, waiter: ProposalWaiter, options: { readonly timeoutMs?: number } = {}): void {
    if (this.#stopping) return waiter.failed(stopped());
    const timeoutMs = options.timeoutMs ?? this.#requestTimeoutMs;
    this.#endIdle();
    this.#parts.proposals.submit({ kind: "command", payload, nowMs: this.#now(), timeoutMs }, waiter);
    this.#parts.member.wake();
  }

  async proposeMemberChange(
    change: MemberChange,
    options: { readonly timeoutMs?: number } = {},
  ): Promise<readonly Member[]> {
    await this.#submit("membership", encodeMemberChange(change), options.timeoutMs);
    return this.#parts.member.members;
  }

  async readIndex(options: { readonly timeoutMs?: number } = {}): Promise<LogIndex> {
    if (this.#stopping) throw stopped();
    const index = this.#parts.reads.add(this.#now(), options.timeoutMs ?? this.#requestTimeoutMs);
    this.#parts.member.wake();
    return index;
  }

  waitApplied(index: LogIndex, options: { readonly timeoutMs?: number } = {}): Promise<void> {
    if (this.#parts.member.raft.view().applied >= index) return Promise.resolve();
    if (this.#stopping) return Promise.reject(stopped());
    return this.#applyWaiters.add(index, this.#now() + (options.timeoutMs ?? this.#requestTimeoutMs));
  }

  async linearizable(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    await this.waitApplied(await this.readIndex(options), options);
  }

  async transferLeadership(to?: MemberId): Promise<void> {
    const { member, handover } = this.#parts;
    const target = to ?? handover.successor();
    if (target === undefined) throw new AppError("raft.no-successor", "no other member can take over");
    const before = member.raft.view().leader;
    if (before === target) return;
    member.raft.transferLeadership(target);
    member.wake();
    await this.#leaderOtherThan(before);
  }

  askStateHash(member: Member, revision: number): Promise<number | undefined> {
    return this.#parts.options.transport.stateHash(peerAddress(member), revision);
  }

  purgeLog(): Promise<boolean> {
    return this.#compaction.purge();
  }

  status(): RaftStatus {
    return this.#parts.member.status();
  }

  get leader(): MemberId | undefined {
    return this.#parts.member.cachedStatus.leader;
  }

  get isWalFull(): boolean {
    return this.#parts.wal.isFull;
  }

  get isLearner(): boolean {
    return this.#parts.member.cachedStatus.isLearner;
  }

  onStatus(callback: (status: RaftStatus) => void): () => void {
    return this.#parts.member.onStatus(callback);
  }

  isConfirmedLeader(): boolean {
    // After a process pause the core has not ticked yet, so its view of the quorum is stale.
    this.#guarded(() => this.#deliverDeferredTicks());
    const paused = this.#now() - this.#lastTickMs >= this.#parts.electionMs;
    return !paused && this.#parts.member.raft.confirmedLeader;
  }

  async stop(): Promise<void> {
    if (this.#stopping) return;
    this.#stopping = true;
    this.#compaction.stop();
    const { member, proposals, reads, wal, options } = this.#parts;
    if (member.raft.view().role === "leader" && member.raft.bestSuccessor() !== undefined) {
      await this.transferLeadership().catch((error: unknown) => {
        options.telemetry.logger.log("warn", "leadership transfer failed", { error: messageOf(error) });
      });
    }
    this.#timer?.cancel();
    member.end();
    proposals.failAll(stopped());
    reads.failAll(stopped());
    this.#applyWaiters.failAll(stopped());
    await options.transport.stop();
    await wal.close();
  }

  #submit(kind: "command" | "membership", payload: Uint8Array, timeoutMs = this.#requestTimeoutMs): Promise<LogIndex> {
    if (this.#stopping) return Promise.reject(stopped());
    this.#endIdle();
    const outcome = this.#parts.proposals.add({ kind, payload, nowMs: this.#now(), timeoutMs });
    this.#parts.member.wake();
    return outcome;
  }

  #leaderOtherThan(before: MemberId | undefined): Promise<void> {
    const { member, options } = this.#parts;
    const extensionMs = this.#stopping ? 0 : this.#adaptiveTimeout.requestExtensionMs;
    return new Promise((resolve, reject) => {
      const timer = options.clock.after(transferTimeoutMs + extensionMs, () => {
        off();
        reject(new AppError("raft.timeout", "leadership transfer timed out", { retryable: true }));
      });
      const off = member.onStatus(({ leader }) => {
        if (leader === undefined || leader === before) return;
        timer.cancel();
        off();
        resolve();
      });
    });
  }

  #scheduleTick(ticks = 1): void {
    this.#deferredTicks = ticks - 1;
    this.#timer = this.#parts.options.clock.after(ticks * tickMs, () => {
      this.#deliverDeferredTicks(true);
      const late = this.#now() - this.#lastTickMs;
      // After a stall, process the messages that arrived meanwhile before any timer expires.
      if (late > this.#parts.electionMs / 2) this.#parts.options.clock.soon(() => this.#tick(late));
      else this.#tick(late);
    });
  }

  #tick(elapsedMs: number): void {
    if (this.#stopping && this.#parts.member.raft.view().role !== "leader") return;
    this.#guarded(() => {
      const { member, electionMs, handover, wal } = this.#parts;
      const { raft } = member;
      const nowMs = this.#now();
      this.#lastTickMs = nowMs;
      this.#checkedMs = nowMs;
      const view = raft.view();
      const committedTerm = raft.termAt(view.committed) ?? 0;
      this.#adaptiveTimeout.ticked({ nowMs, elapsedMs, view, committedTerm, syncMs: wal.syncMs });
      const patience = this.#adaptiveTimeout.factor;
      raft.patience = patience;
      if (wal.isFull || elapsedMs > 2 * electionMs * patience) raft.stepDown();
      handover.ticked(nowMs, patience);
      // A member whose disk is stalled must not campaign. A leader goes on with its heartbeats.
      const waitsForDisk = view.role !== "leader" && wal.stalledMs > Math.max(electionMs, diskStallMs);
      const ticks = waitsForDisk ? 0 : Math.min(catchUpTicksMax, Math.max(1, Math.floor(elapsedMs / tickMs)));
      for (let i = 0; i < ticks; i++) raft.tick();
      this.#expireRequests(nowMs);
      this.#announce();
      this.#parts.guard.checkForRemoval();
      member.wake();
    });
    this.#scheduleTick(this.#ticksToSleep(elapsedMs));
  }

  #expireRequests(nowMs: number): void {
    const { member, proposals, reads } = this.#parts;
    const { requestExtensionMs } = this.#adaptiveTimeout;
    const dueMs = nowMs - requestExtensionMs - member.applier.extensionMs(nowMs);
    proposals.expire(dueMs);
    reads.expire(nowMs, member.cachedStatus.leader !== undefined, requestExtensionMs);
    this.#applyWaiters.expire(dueMs);
  }

  /** Ticks until the next wake-up. A member that is busy or starved of CPU defers none. */
  #ticksToSleep(elapsedMs: number): number {
    const { electionMs, handover, member, proposals, wal } = this.#parts;
    const { factor, isMeasuring } = this.#adaptiveTimeout;
    if (elapsedMs > 2 * tickMs || proposals.size > 0 || wal.stalledMs > 0 || factor > 1) return 1;
    if (isMeasuring || handover.isMeasuring) return 1;
    if (member.members.length === 1 && member.raft.view().role === "leader") return soleMemberIdleMs / tickMs;
    return Math.max(1, Math.min(member.raft.quietTicks, Math.floor((electionMs * idleFractionMax) / tickMs)));
  }

  /** Delivers the deferred ticks that are due, or all of them. The core's time must be current before any input. */
  #deliverDeferredTicks(all = false): void {
    if (this.#deferredTicks === 0) return;
    const passed = Math.floor((this.#now() - this.#lastTickMs) / tickMs);
    const ticks = all ? this.#deferredTicks : Math.min(this.#deferredTicks, passed);
    this.#deferredTicks -= ticks;
    this.#lastTickMs += ticks * tickMs;
    for (let i = 0; i < ticks; i++) this.#parts.member.raft.tick();
    if (ticks > 0) this.#parts.member.wake();
  }

  /** Extends a follower's idle period after a message, unless the periodic checks are due. */
  #extendIdle(): void {
    if (this.#deferredTicks === 0 || this.#now() - this.#checkedMs > this.#parts.electionMs / 2) return;
    this.#timer?.cancel();
    this.#scheduleTick(this.#ticksToSleep(tickMs));
  }

  /** Ends the idle period, so that the next tick is on time. */
  #endIdle(): void {
    if (this.#deferredTicks === 0 || this.#stopping) return;
    this.#deliverDeferredTicks();
    this.#timer?.cancel();
    this.#scheduleTick();
  }

  #onApplied(index: number): void {
    this.#applyWaiters.applied(index);
    this.#compaction.whenDue();
  }

  /** Publishes this member's attributes in the membership. */
  #announce(): void {
    const { options, member } = this.#parts;
    const { leader, applied } = member.raft.view();
    const known = member.members.find((m) => m.id === options.config.memberId);
    if (this.#announcing || this.#stopping || leader === undefined || known === undefined) return;
    if (applied === 0) return; // a published name must imply that there is data (membership-guard.ts)
    const change = this.#entry.next(known);
    if (change === undefined) return;
    this.#announcing = true;
    const again = (error?: unknown): void => {
      this.#entry.proposed(error);
      options.clock.after(announceRetryMs, () => (this.#announcing = false));
    };
    this.proposeMemberChange(change).then(() => again(), again);
  }

  #guarded(body: () => void): void {
    try {
      body();
    } catch (error) {
      this.#parts.member.fatal(error);
    }
  }

  #logStatus({ role, leader, term, members }: RaftStatus): void {
    const fields = { role, leader: leader?.toString(16) ?? "none", term, members: members.length };
    this.#parts.options.telemetry.logger.log("info", "raft status", fields);
  }

  #now(): number {
    return this.#parts.options.clock.monoMs();
  }
}
