// The options of a cluster that becomes slow.
import { defaultLeadershipTerms } from "@keelson/control";
import type { ClusterCorner } from "./corners.ts";
import type { Slowness } from "./options.ts";

/** The product's default timeouts and no faults, for a cluster that becomes slow. */
export const slow: ClusterCorner = {
  ...{ clusterFaults: [], busFaultEveryMs: 0, busChaos: 0, users: 0, compactEveryMs: 0, safetyMs: 120_000 },
  ...{ lossShare: 0, duplicateShare: 0, reorderShare: 0, spikeShare: 0 },
  ...{ heartbeatMs: 50, electionMs: 300, nodeLeaseSeconds: 40, nodeGraceMs: 40_000 },
  leaseMs: defaultLeadershipTerms.leaseDurationMs,
  renewMs: defaultLeadershipTerms.renewDeadlineMs,
  retryMs: defaultLeadershipTerms.retryPeriodMs,
};
export const slownesses: readonly Slowness[] = [
  { syncMs: 400 },
  { syncMs: 1_100 },
  { syncMs: 2_000 },
  { stallMs: 10_000 },
  { syncMs: 1_700, stallMs: 10_000 },
  { roundTripMs: 300 },
];
