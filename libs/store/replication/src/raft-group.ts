// Joins a member to its peers and keeps it running: ticks, deadlines, compaction, giving up leadership when it cannot do the
// work, announcing its own name and URLs.
import { AppError, type LogIndex, messageOf } from "@keelson/base";
import type { Timer } from "@keelson/ports";
import { MembershipGuard } from "./membership-guard.ts";
import { Compaction } from "./compaction.ts";
import type { MemberHealth, ProposalWaiter, RaftGroup, RaftStatus } from "./contract.ts";
import { type LoggedEntry, loggedEntryOf } from "./entry-kinds.ts";
import { leaderOtherThan } from "./leader-change.ts";
import { isReluctant, LostState } from "./lost-state.ts";
import type { Member, MemberChange, MemberId } from "./member.ts";
import {
  announceRetryMs,
  catchUpTicksMax,
  diskStallMs,
  transferTimeoutMs,
  idleFractionMax,
  slowLeaderPatience,
  soleMemberIdleMs,
  tickMs,
} from "./limits.ts";
import { encodeMemberChange } from "./membership.ts";
import { OwnEntry } from "./own-entry.ts";
import { AdaptiveTimeout } from "./adaptive-timeout.ts";
import { AppliedReports } from "./applied-reports.ts";
import { ApplyWaiters } from "./apply-waiters.ts";
import { logStatus, registerGroupMetrics } from "./group-metrics.ts";
import { HealthMonitor } from "./health-monitor.ts";
import { type ProposeRequest, stopped } from "./proposal-tracker.ts";
import { type HashPoint, peerAddress, type PeerHandler } from "./peer-transport.ts";
import { type MemberParts, RaftMember } from "./raft-member.ts";
import type { WalDamage } from "./wal-scrub.ts";

type RequestOptions = { readonly timeoutMs?: number };
type Submission = Pick<ProposeRequest, "kind" | "payload"> & { readonly timeoutMs: number | undefined };

export class Group implements RaftGroup {
  readonly #parts: MemberParts;
  readonly #member: RaftMember;
  readonly #guard: MembershipGuard;
  readonly #requestTimeoutMs: number;
  readonly #compaction: Compaction;
  readonly #entry: OwnEntry;
  readonly #reports: AppliedReports;
  readonly #monitor: HealthMonitor;
  readonly #lostState: LostState | undefined;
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

  constructor(parts: MemberParts) {
    const { options, raft, peerRecords, electionMs } = parts;
    const member = new RaftMember(parts);
    this.#parts = parts;
    this.#member = member;
    this.#guard = new MembershipGuard(member);
    this.#requestTimeoutMs = 5_000 + 2 * electionMs;
    this.#adaptiveTimeout = new AdaptiveTimeout(electionMs, { nowMs: this.#now(), term: raft.view().term });
    this.#compaction = new Compaction(member);
    this.#reports = new AppliedReports(member);
    this.#monitor = new HealthMonitor(member);
    this.#lostState = options.config.isStateLost === true ? new LostState(member) : undefined;
    this.#entry = new OwnEntry({ config: options.config, peerRecords, onFatal: (error) => member.fatal(error) });
    member.onApplied = (index) => {
      this.#applyWaiters.applied(index);
      this.#compaction.whenDue();
    };
    registerGroupMetrics(parts, this.#adaptiveTimeout, this.#monitor);
  }

  async start(): Promise<void> {
    const { options, raft, incarnation, bootId, electionMs, isNew } = this.#parts;
    const { config, transport } = options;
    const { clusterId, memberId, mountPoints = [] } = config;
    const traits = { avoidsLeadership: isReluctant(config), mountPoints };
    const peers = this.#member.members.filter((m) => m.id !== memberId).map(peerAddress);
    this.#checkingForDataLoss = isNew;
    await transport.start({ clusterId, memberId, bootId, incarnation, ...traits }, this.#handler());
    if (isNew) await this.#guard.checkForDataLoss(peers);
    this.#checkingForDataLoss = false;
    this.#member.updateTransportPeers();
    let hadLeader = false;
    this.#member.onStatus((status) => {
      // The election may need a connection that an earlier partition has left stalled.
      if (hadLeader && status.leader === undefined)
        transport.checkConnections?.(electionMs * this.#adaptiveTimeout.factor);
      hadLeader = status.leader !== undefined;
      this.#adaptiveTimeout.starvation.turn(this.#now());
      logStatus(options.telemetry.logger, status);
      this.#endIdle();
    });
    if (this.#member.members.length === 1) raft.campaign();
    this.#lastTickMs = options.clock.monoMs();
    this.#scheduleTick();
    this.#member.wake();
  }

  #handler(): PeerHandler {
    const { options, raft, peerRecords, handover } = this.#parts;
    return {
      onGreeting: (from, incarnation, { avoidsLeadership = false, mountPoints }) => {
        handover.greeted(from, avoidsLeadership);
        return this.#guard.meet(from, incarnation, mountPoints);
      },
      ...this.#reports.handler,
      onLatency: (peer, report) => this.#monitor.received(peer, report),
      isKnownAs: (peer, incarnation) => peerRecords.isKnownAs(peer, incarnation),
      onDisowned: (by, why) => this.#guard.rejectedBy(by, why),
      onMessages: (from, messages) => {
        if (this.#checkingForDataLoss || this.#parts.wal.isFull) return; // behind a full WAL they would pile up
        const { leader, role } = raft.view();
        if (leader === from || role === "leader") this.#adaptiveTimeout.starvation.heard(this.#now());
        this.#member.guarded(() => {
          this.#deliverDeferredTicks();
          this.#member.receive(from, this.#lostState?.withinLogLimit(messages) ?? messages);
          if (role === "follower") this.#extendIdle();
        });
      },
      onConnected: (peer) => this.#member.guarded(() => this.#member.connected(peer)),
      onGone: (peer) =>
        this.#member.guarded(() => {
          options.telemetry.logger.log("info", "peer process ended", { peer: peer.toString(16) });
          this.#endIdle();
          void this.#reports.save();
          // In a fast failover, a member whose state is lost could be the first to campaign.
          if (this.#lostState === undefined || raft.view().role === "leader") raft.peerGone(peer);
          this.#member.wake();
        }),
      onDescribe: () => ({ mark: this.#member.describe(), met: peerRecords.met }),
      onStateHash: (point) => options.stateHash?.(point),
      onPrepareSnapshot: () => options.stateMachine.snapshotRequest?.(),
      onSnapshot: (from, header, chunks) => (this.#lostState ?? this.#member).installSnapshot(from, header, chunks),
    };
  }

  propose(payload: Uint8Array, options: RequestOptions = {}): Promise<LogIndex> {
    return new Promise((applied, failed) => this.submit(payload, { applied, failed }, options));
  }

  submit(payload: Uint8Array, waiter: ProposalWaiter, options: RequestOptions = {}): void {
    this.#submit({ kind: "command", payload, timeoutMs: options.timeoutMs }, waiter);
  }

  async proposeMemberChange(change: MemberChange, { timeoutMs }: RequestOptions = {}): Promise<readonly Member[]> {
    const payload = encodeMemberChange(change);
    await new Promise((applied, failed) =>
      this.#submit({ kind: "membership", payload, timeoutMs }, { applied, failed }),
    );
    return this.#member.members;
  }

  async readIndex(options: RequestOptions = {}): Promise<LogIndex> {
    if (this.#stopping) throw stopped();
    const index = this.#parts.reads.add(this.#now(), options.timeoutMs ?? this.#requestTimeoutMs);
    this.#member.wake();
    return index;
  }

  waitApplied(index: LogIndex, options: RequestOptions = {}): Promise<void> {
    if (this.#parts.raft.view().applied >= index) return Promise.resolve();
    if (this.#stopping) return Promise.reject(stopped());
    return this.#applyWaiters.add(index, this.#now() + (options.timeoutMs ?? this.#requestTimeoutMs));
  }

  async linearizable(options: RequestOptions = {}): Promise<void> {
    await this.waitApplied(await this.readIndex(options), options);
  }

  async transferLeadership(to?: MemberId): Promise<void> {
    const { raft, handover } = this.#parts;
    const target = to ?? handover.successor();
    if (target === undefined) throw new AppError("raft.no-successor", "no other member can take over");
    const before = raft.view().leader;
    if (before === target) return;
    raft.transferLeadership(target);
    this.#member.wake();
    const extensionMs = this.#stopping ? 0 : this.#adaptiveTimeout.requestExtensionMs;
    await leaderOtherThan(this.#member, before, transferTimeoutMs + extensionMs);
  }

  entryAt(index: number): LoggedEntry | undefined {
    return loggedEntryOf(this.#parts.raft.entryAt(index));
  }

  sendSnapshot(to: MemberId): void {
    this.#member.snapshots.start(to, { isRequested: true });
  }

  askStateHash(member: Member, point: HashPoint): Promise<number | undefined> {
    return this.#parts.options.transport.stateHash(peerAddress(member), point);
  }

  purgeLog(): Promise<boolean> {
    return this.#compaction.purge();
  }

  checkLog(): Promise<WalDamage | undefined> {
    return this.#parts.wal.scrub.step();
  }

  status(): RaftStatus {
    return this.#member.status();
  }

  get leader(): MemberId | undefined {
    return this.#member.cachedStatus.leader;
  }

  get isWalFull(): boolean {
    return this.#parts.wal.isFull;
  }

  get isLearner(): boolean {
    return this.#member.cachedStatus.isLearner;
  }

  onStatus(callback: (status: RaftStatus) => void): () => void {
    return this.#member.onStatus(callback);
  }

  get health(): MemberHealth {
    return this.#monitor.health;
  }

  onHealth(callback: (health: MemberHealth) => void): () => void {
    return this.#monitor.onChange(callback);
  }

  isConfirmedLeader(): boolean {
    // After a process pause the core has not ticked yet, so its view of the quorum is stale.
    this.#member.guarded(() => this.#deliverDeferredTicks());
    const paused = this.#now() - this.#lastTickMs >= this.#parts.electionMs;
    return !paused && this.#parts.raft.confirmedLeader;
  }

  async stop(): Promise<void> {
    if (this.#stopping) return;
    this.#stopping = true;
    this.#compaction.stop();
    const { raft, proposals, reads, wal, options } = this.#parts;
    if (raft.view().role === "leader" && raft.bestSuccessor() !== undefined) {
      await this.transferLeadership().catch((error: unknown) => {
        options.telemetry.logger.log("warn", "leadership transfer failed", { error: messageOf(error) });
      });
    }
    this.#timer?.cancel();
    this.#member.end();
    proposals.failAll(stopped());
    reads.failAll(stopped());
    this.#applyWaiters.failAll(stopped());
    this.#reports.send();
    await options.transport.stop();
    await this.#reports.save();
    await wal.close();
  }

  #submit({ kind, payload, timeoutMs = this.#requestTimeoutMs }: Submission, waiter: ProposalWaiter): void {
    if (this.#stopping) return waiter.failed(stopped());
    this.#endIdle();
    this.#parts.proposals.submit({ kind, payload, nowMs: this.#now(), timeoutMs }, waiter);
    this.#member.wake();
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
    if (this.#stopping && this.#parts.raft.view().role !== "leader") return;
    this.#member.guarded(() => {
      const { raft, electionMs, handover, wal } = this.#parts;
      const nowMs = this.#now();
      this.#lastTickMs = nowMs;
      this.#checkedMs = nowMs;
      const view = raft.view();
      const committedTerm = raft.termAt(view.committed) ?? 0;
      this.#adaptiveTimeout.ticked({ nowMs, elapsedMs, view, committedTerm, syncMs: wal.syncMs });
      const patience = this.#adaptiveTimeout.factor;
      // A transfer that is abandoned while its last message is on the way ends in a failed election.
      const isSlowLeader = view.role === "leader" && this.health === "slow";
      raft.patience = this.#lostState?.patience(patience) ?? (isSlowLeader ? slowLeaderPatience : 1) * patience;
      this.#lostState?.ticked(nowMs);
      if (wal.isFull || elapsedMs > 2 * electionMs * patience) raft.stepDown();
      handover.ticked(nowMs, patience);
      // A member whose disk is stalled must not campaign. A leader goes on with its heartbeats.
      const waitsForDisk = view.role !== "leader" && wal.stalledMs > Math.max(electionMs, diskStallMs);
      const ticks = waitsForDisk ? 0 : Math.min(catchUpTicksMax, Math.max(1, Math.floor(elapsedMs / tickMs)));
      for (let i = 0; i < ticks; i++) raft.tick();
      this.#expireRequests(nowMs);
      this.#announce();
      this.#guard.checkForRemoval();
      this.#reports.ticked(nowMs);
      this.#monitor.ticked({ nowMs, lateMs: elapsedMs - tickMs, electionTimeoutMs: electionMs * patience });
      this.#member.wake();
    });
    this.#scheduleTick(this.#ticksToSleep(elapsedMs));
  }

  #expireRequests(nowMs: number): void {
    const { proposals, reads } = this.#parts;
    const { requestExtensionMs } = this.#adaptiveTimeout;
    const dueMs = nowMs - requestExtensionMs - this.#member.applier.extensionMs(nowMs);
    proposals.expire(dueMs);
    reads.expire(nowMs, this.#member.cachedStatus.leader !== undefined, requestExtensionMs);
    this.#applyWaiters.expire(dueMs);
  }

  /** Ticks until the next wake-up. A member that is busy or starved of CPU defers none. */
  #ticksToSleep(elapsedMs: number): number {
    const { electionMs, handover, raft, proposals, wal } = this.#parts;
    const { factor, isMeasuring } = this.#adaptiveTimeout;
    if (elapsedMs > 2 * tickMs || proposals.size > 0 || wal.stalledMs > 0 || factor > 1) return 1;
    if (isMeasuring || handover.isMeasuring || this.#monitor.isMeasuring) return 1;
    if (this.#member.members.length === 1 && raft.view().role === "leader") return soleMemberIdleMs / tickMs;
    return Math.max(1, Math.min(raft.quietTicks, Math.floor((electionMs * idleFractionMax) / tickMs)));
  }

  /** Delivers the deferred ticks that are due, or all of them. The core's time must be current before any input. */
  #deliverDeferredTicks(all = false): void {
    if (this.#deferredTicks === 0) return;
    const passed = Math.floor((this.#now() - this.#lastTickMs) / tickMs);
    const ticks = all ? this.#deferredTicks : Math.min(this.#deferredTicks, passed);
    this.#deferredTicks -= ticks;
    this.#lastTickMs += ticks * tickMs;
    for (let i = 0; i < ticks; i++) this.#parts.raft.tick();
    if (ticks > 0) this.#member.wake();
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

  /** Publishes this member's attributes in the membership. */
  #announce(): void {
    const { options, raft } = this.#parts;
    const { leader, applied } = raft.view();
    const known = this.#member.members.find((m) => m.id === options.config.memberId);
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

  #now(): number {
    return this.#parts.options.clock.monoMs();
  }
}
