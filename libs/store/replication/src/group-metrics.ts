// The gauges of a running member, read when the metrics are collected.
import type { Metrics } from "@keelson/ports";
import type { AdaptiveTimeout } from "./adaptive-timeout.ts";
import type { RaftMember } from "./raft-member.ts";
import type { WalWriter } from "./wal-writer.ts";

export interface MeasuredParts {
  readonly member: RaftMember;
  readonly wal: WalWriter;
  readonly timeout: AdaptiveTimeout;
  readonly electionMs: number;
}

export function registerGroupMetrics(metrics: Metrics, { member, wal, timeout, electionMs }: MeasuredParts): void {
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
  metrics.onCollect(() => {
    const view = member.raft.view();
    term.set(view.term);
    lag.set(view.committed - view.applied);
    logBytes.set(view.logBytes);
    stalled.set(wal.stalledMs / 1000);
    election.set((electionMs * timeout.factor) / 1000);
  });
}
