// Leader election on short coordination.k8s.io Leases. A standby watches the Lease and keeps a connection to the
// holder's process (its lifeline), so failover is immediate after a release or a crash, and takes the lease duration if
// the holder hangs. All timing uses the monotonic clock.
import type { Scope } from "@keelson/ports";
import type { Authority } from "../client/contract.ts";

export type LeadershipOptions = {
  readonly namespace: string;
  readonly name: string;
  /** Written as holderIdentity; unique per process. */
  readonly identity: string;
  /** How long an unresponsive holder keeps the Lease. Extended when API latency is high (`lease-duration.ts`). */
  readonly leaseDurationMs: number;
  /** A holder that has not renewed for this long stops writing. Less than `leaseDurationMs`, and scales with it. */
  readonly renewDeadlineMs: number;
  /** Interval between renewals. Extended when API latency is high. */
  readonly retryPeriodMs: number;
  /** Releases the Lease on shutdown, so that a standby takes over immediately. */
  readonly releaseOnCancel: boolean;
};

/**
 * The leader's work. `revision` is that of the Lease write that began the term; everything the previous leader had seen
 * at its last write is older. A view behind `revision` may miss earlier decisions.
 */
export type Lead = (scope: Scope, revision: number) => Promise<void>;

export interface Leadership {
  readonly leading: boolean;
  /** The fencing information sent with the leader's writes. */
  readonly authority: Authority;
  /** Identity in the Lease as last seen. */
  readonly holder: string | undefined;
  /**
   * Campaigns until the scope stops. Each time the election is won, `lead` runs in a child scope that stops when
   * another process takes the Lease. The next campaign starts after `lead` returns. While the Lease cannot be renewed
   * the scope keeps running, but `authority` does not hold.
   */
  start(scope: Scope, lead: Lead): void;
}

/**
 * Timings for a cluster whose store responds within milliseconds. A crashed holder is detected through its lifeline, so
 * the lease duration matters only for one that hangs or is partitioned: it is replaced within four seconds. Every Lease
 * write creates a store revision: at most one every two seconds, and three a minute while the standbys receive the
 * holder's heartbeats.
 */
export const defaultLeadershipTerms = { leaseDurationMs: 3_800, renewDeadlineMs: 3_400, retryPeriodMs: 2_000 } as const;

/** Lease annotation that locates the holder's lifeline: address, boot ID and optional network, space-separated. */
export const lifelineAnnotation = "keelson.dev/lifeline";
