// Bounds of the scheduler process.

/** Maximum number of bindings in flight; scheduling pauses at this limit. */
export const bindingsInFlightMax = 64;
/** Scheduling cycles between yields to the event loop. */
export const cyclesPerTurnMax = 16;
/** Time between yields, so that expensive cycles do not delay lease renewal. */
export const turnMsMax = 50;
/** Maximum number of unschedulable reports (condition and Event) in flight. */
export const reportsInFlightMax = 32;
/** Longest sleep of the idle scheduling loop. */
export const idleWaitMaxMs = 30_000;
/** Largest response of an extender, which may repeat every Node that it was sent. */
export const extenderResponseBytesMax = 64 * 1024 * 1024;
/** Evictions in one pass of the descheduler. */
export const evictionsPerPassMax = 50;
/** How long a pass waits for an evicted pod's replacement before it goes on to other owners, and how often it looks. */
export const replacementWaitMs = 60_000;
export const replacementPollMs = 250;
/** An owner's newer pods are not evicted for this long after its last eviction. */
export const replacementProtectedMs = 3_600_000;
/** After a lost node has returned, pods are moved back for this long, in passes with this pause before each. */
export const rebalanceForMs = 300_000;
export const rebalanceEveryMs = 10_000;
/** A pod that seems this much older than a loss may be a replacement: other machines' clocks date the two. */
export const lossClockSkewMs = 10_000;
/** Compiled device selectors that are kept. */
export const deviceSelectorsMax = 1_024;
/** Writes to one resource claim for one binding, including those that conflict. */
export const claimWriteAttemptsMax = 8;
/** How long devices stay assumed after a write of their allocation got no response. */
export const uncertainAllocationMs = 60_000;
