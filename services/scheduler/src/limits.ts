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
