// The rules for holding the floating IP. Pure: every time is an argument, read from this machine's monotonic clock.
//
// The holder owns a store key that is attached to a lease. It counts its tenure from the moment before it sent a renewal, and for
// less than the lease's TTL, so it has given the address up before the store lets another machine take the key. The address's
// lifetime in the kernel never exceeds the tenure, so this also holds when the agent is killed or stalls.

/**
 * A lost holder is replaced after the TTL and a standby's poll. If it led the store, an election comes first, during which
 * leases do not age. All that must fit into 5 s.
 */
export const leaseTtlSeconds = 3;
/** The rest of the TTL is left to the kernel, whose address timer is coarse. */
const tenureMs = 2_400;
/** ARP is lossy: the first renewals each repeat the announcement, later ones refresh it now and then. */
const announcements = { first: 3, every: 40 } as const;

export type Tenure = {
  readonly validUntilMs: number;
  readonly renewals: number;
};

export type Round = {
  /** Before the renewal was sent. */
  readonly startedMs: number;
  readonly nowMs: number;
  readonly lease: "renewed" | "lost" | "no-answer";
};

export type Verdict =
  | { readonly action: "hold"; readonly tenure: Tenure; readonly lifetimeSeconds: number; readonly announce: boolean }
  | { readonly action: "retry"; readonly tenure: Tenure }
  | { readonly action: "release" };

/** The tenure of a machine that has just won the key, with a lease that it requested after `startedMs`. */
export function newTenure(startedMs: number): Tenure {
  return { validUntilMs: startedMs + tenureMs, renewals: 0 };
}

/** What the holder does after a renewal has ended. */
export function review(before: Tenure, { startedMs, nowMs, lease }: Round): Verdict {
  if (lease === "lost") return { action: "release" };
  const validUntilMs = lease === "renewed" ? startedMs + tenureMs : before.validUntilMs;
  if (nowMs >= validUntilMs) return { action: "release" };
  const lifetimeSeconds = Math.floor((validUntilMs - nowMs) / 1_000);
  const { renewals } = before;
  if (lease !== "renewed" || lifetimeSeconds === 0) return { action: "retry", tenure: { validUntilMs, renewals } };
  const announce = renewals < announcements.first || renewals % announcements.every === 0;
  return { action: "hold", tenure: { validUntilMs, renewals: renewals + 1 }, lifetimeSeconds, announce };
}
