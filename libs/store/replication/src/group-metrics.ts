// The gauges of a running member, read when the metrics are collected, and the log line of its status.
import type { Logger } from "@keelson/ports";
import type { AdaptiveTimeout } from "./adaptive-timeout.ts";
import type { RaftStatus } from "./contract.ts";
import type { HealthMonitor } from "./health-monitor.ts";
import type { MemberParts } from "./raft-member.ts";

export function registerGroupMetrics(
  { options, raft, wal, electionMs }: MemberParts,
  timeout: AdaptiveTimeout,
  monitor: HealthMonitor,
): void {
  const { metrics } = options.telemetry;
  const term = metrics.gauge("keelson_raft_term", "Current term.");
  const lag = metrics.gauge("keelson_raft_apply_lag", "Entries committed and not yet applied.");
  const logBytes = metrics.gauge("keelson_raft_log_bytes", "Bytes of the log kept in memory.");
  const stalled = metrics.gauge(
    "keelson_raft_wal_stalled_seconds",
    "How long the current WAL write has been in progress.",
  );
  const election = metrics.gauge(
    "keelson_raft_election_timeout_seconds",
    "The election timeout, as extended for measured latency.",
  );
  const slow = metrics.gauge("keelson_raft_member_slow", "1 while this member is far slower than the others.");
  const forget = metrics.onCollect(() => {
    const view = raft.view();
    term.set(view.term);
    lag.set(view.committed - view.applied);
    logBytes.set(view.logBytes);
    stalled.set(wal.stalledMs / 1000);
    election.set((electionMs * timeout.factor) / 1000);
    slow.set(monitor.health === "slow" ? 1 : 0);
  });
  options.scope.onStop(forget);
}

export function logStatus(logger: Logger, { role, leader, term, members }: RaftStatus): void {
  logger.log("info", "raft status", { role, leader: leader?.toString(16) ?? "none", term, members: members.length });
}
