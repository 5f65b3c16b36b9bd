// Keeps a member's `MemberHealth` current. On its ticks it exchanges latency reports with the other voters, lets
// slow-member.ts judge them, and has a slow leader hand over. Raft's safety does not depend on any of this.
import type { MemberHealth } from "./contract.ts";
import {
  busyEntriesMin,
  latencyReportMs,
  leaderlessTimeoutsUnhealthy,
  linkSilenceMaxMs,
  slowMember,
} from "./limits.ts";
import { type LatencyReport, LinkLatencies } from "./link-latencies.ts";
import type { MemberId } from "./member.ts";
import type { RaftMember } from "./raft-member.ts";
import { otherVoters, SlowMember } from "./slow-member.ts";

type Tick = {
  readonly nowMs: number;
  /** How long after its time it came. */
  readonly lateMs: number;
  /** With its extension on slow machines, where an election takes longer. */
  readonly electionTimeoutMs: number;
};

export class HealthMonitor {
  health: MemberHealth = "healthy";
  /** True while a link has slow samples. Reports are then more frequent, which needs every tick. */
  isMeasuring = false;
  readonly #member: RaftMember;
  readonly #links: LinkLatencies;
  readonly #slow = new SlowMember();
  readonly #callbacks = new Set<(health: MemberHealth) => void>();
  #leaderlessSinceMs: number | undefined;
  #reportedMs = 0;
  /** The longest delay of a tick since the last report. */
  #lateMs = 0;
  /** What was durable at the last report. */
  #stable = 0;

  constructor(member: RaftMember) {
    const { options, electionMs } = member.parts;
    this.#member = member;
    // An idle member may defer its ticks, and so its reports, for part of an election timeout.
    this.#links = new LinkLatencies(options.config.memberId, Math.max(linkSilenceMaxMs, 2 * electionMs));
  }

  onChange(callback: (health: MemberHealth) => void): () => void {
    this.#callbacks.add(callback);
    return () => this.#callbacks.delete(callback);
  }

  received(from: MemberId, report: LatencyReport): void {
    this.#links.received(from, report, this.#member.parts.options.clock.monoMs());
  }

  ticked({ nowMs, lateMs, electionTimeoutMs }: Tick): void {
    this.#lateMs = Math.max(this.#lateMs, lateMs);
    const isBusy = this.#member.parts.raft.stable - this.#stable >= busyEntriesMin;
    const pace = this.isMeasuring ? "measuring" : isBusy ? "busy" : "idle";
    if (nowMs - this.#reportedMs >= latencyReportMs[pace]) this.#report(nowMs);
    const hasLeader = this.#member.cachedStatus.leader !== undefined;
    this.#leaderlessSinceMs = hasLeader ? undefined : (this.#leaderlessSinceMs ?? nowMs);
    const leaderlessMs = nowMs - (this.#leaderlessSinceMs ?? nowMs);
    const isOverdue = leaderlessMs > leaderlessTimeoutsUnhealthy * electionTimeoutMs;
    if (!hasLeader && (isOverdue || this.health === "leaderless")) this.#become("leaderless");
    else this.#become(this.#slow.evidence === undefined ? "healthy" : "slow");
  }

  #report(nowMs: number): void {
    const { raft, wal, handover, options } = this.#member.parts;
    const view = raft.view();
    this.#reportedMs = nowMs;
    // The last sync of an idle WAL says nothing about the disk now.
    const syncMs = raft.stable === this.#stable ? wal.stalledMs : wal.syncMs;
    const waitMs = Math.round(Math.max(syncMs, this.#lateMs));
    this.#lateMs = 0;
    this.#stable = raft.stable;
    this.#links.sample(waitMs, nowMs);
    this.isMeasuring = this.#links.slowestMs >= slowMember.latencyMinMs;
    this.#slow.judge(view, this.#links, nowMs);
    handover.leaveToFaster(this.#slow.successors, nowMs);
    if (view.isLearner) return;
    const vetoesHandover = this.#slow.vetoesHandover(nowMs);
    const report = { sentMs: Math.round(nowMs), waitMs, links: this.#links.own, vetoesHandover };
    for (const peer of otherVoters(view))
      options.transport.reportLatency?.(peer, { ...report, echoMs: this.#links.takeEcho(peer, nowMs) });
  }

  #become(health: MemberHealth): void {
    if (health === this.health) return;
    const { logger } = this.#member.parts.options.telemetry;
    if (health === "slow") logger.log("warn", "this member is far slower than the others", { ...this.#slow.evidence });
    else if (this.health === "slow" && health === "healthy") logger.log("info", "this member is no longer slow");
    this.health = health;
    for (const callback of this.#callbacks) callback(health);
  }
}
