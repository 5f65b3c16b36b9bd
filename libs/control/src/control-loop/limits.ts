// Bounds of the control loop.

/** Keys waiting in one queue; keys merge, so this is a number of objects. Further keys are refused and logged. */
export const queueKeysMax = 200_000;
/** Pause before a key that failed is planned again: first and largest. */
export const retryBaseMs = 10;
export const retryMaxMs = 30_000;
/** Between two looks whether a leader that rests may write again. */
export const restMs = 100;
/** Pause after a write that met a newer object: the view is about to show it. */
export const conflictBaseMs = 5;
export const conflictMaxMs = 2_000;
/** Writes of one step sent at the same time. */
export const stepWritesMax = 32;
/** Keys of one controller planned at the same time, unless its spec says otherwise. */
export const concurrencyDefault = 8;
/** A key whose plans take so long gets this share of the time for them, but no longer a pause than this. */
export const slowPlanMs = 3;
export const planShareMax = 0.05;
export const planPauseMsMax = 1_000;
/** Such keys that one controller remembers; the oldest is forgotten. */
export const slowKeysMax = 1_000;
/** Decisions kept for `why`. */
export const decisionsMax = 5_000;
/** Keys that need a newer view are gathered for so long before streams are asked for it. */
export const newsPauseMs = 100;
/** How long a creation that nobody answered may still take effect: a call, and what the API server tries after it. */
export const openNameMs = 30_000;
/** A write whose effect the view has not shown for so long is no longer waited for. */
export const settleMaxMs = 60_000;
/** How often one plan may ask the API in a row; what it still does not know then is left for later. */
export const askRoundsMax = 8;
/** Paths of one round. */
export const asksMax = 64;
