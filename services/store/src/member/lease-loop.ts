// Lease expiry. Deadlines are replicated state in cluster time, and a leader with an active quorum proposes to expire
// the leases that are due. The state machine checks the deadline again on apply, so a proposal that is late, repeated
// or from a deposed leader has no effect. While leases exist and nothing else is written, a time mark records cluster
// time in the log.
import { leaseExpiriesInFlightMax, leaseExpiriesPerTurnMax, leaseExpiryMs, timeMarkMs } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

/** Runs until the member stops. */
export function runLeaseLoop(node: StoreNode): void {
  const { state, group, proposer, options } = node;
  const { logger, metrics } = options.telemetry;
  const expired = metrics.counter("etcd_debugging_server_lease_expired_total", "Leases expired.");
  const expire = async ({ id }: { readonly id: bigint }): Promise<void> => {
    try {
      const { outcome } = await proposer.propose({ leaseExpire: { id } });
      if (outcome.ok && outcome.value.op === "leaseExpire" && outcome.value.expired) expired.add(1);
    } catch (error) {
      // The lease is still due: the next turn, or the next leader, tries again.
      logger.log("warn", "could not expire a lease", { lease: id, cause: error });
    }
  };
  options.scope.run("leases", async (scope) => {
    let pauseMs = leaseExpiryMs;
    while (!scope.stopped) {
      await scope.sleep(pauseMs);
      pauseMs = leaseExpiryMs;
      // Installing a snapshot replaces the lease store, so each turn asks for it.
      const { leases } = state;
      if (scope.stopped || !group.isConfirmedLeader() || leases.count === 0) continue;
      // Cluster time is rounded down, so a lease's TTL has certainly passed only one millisecond after its deadline.
      const nowMs = node.clusterTimeMs() - 1;
      const due = [...leases.due(nowMs, leaseExpiriesPerTurnMax)];
      // A failover may wait for the next lease, so that one expires on time. The full pause after expiries limits their rate.
      if (due.length === 0) pauseMs = Math.min(pauseMs, (leases.nextDeadlineMs ?? Infinity) - nowMs);
      while (due.length > 0 && group.isConfirmedLeader())
        await Promise.all(due.splice(0, leaseExpiriesInFlightMax).map(expire));
      if (node.clusterTimeMs() - state.clusterTimeMs <= timeMarkMs) continue;
      await proposer.propose({ timeMark: {} }).catch((error: unknown) => {
        logger.log("debug", "could not propose a time mark", { cause: error });
      });
    }
  });
}
