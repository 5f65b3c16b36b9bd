// Limits on how often and how long the client of an undo tries and waits.

/** Attempts of a write that lost a race, or that waits for a restored definition or ServiceAccount. */
export const attemptsMax = 40;
/** The pause between two attempts of a write that waits. */
export const retryMs = 250;

/** The pause between two looks at the cluster doubles from the first value to the second. */
export const lookBackoff = { firstMs: 100, maxMs: 1_000 } as const;

/** How long an undo waits for a controller before its next write. Upstream binds a waiting claim only every 15 s. */
export const controllerWaitMs = 60_000;

/** The pause before an undo reads back its writes, so that a controller which reverts them at once is noticed. */
export const reactionMs = 1_000;
/** How long an undo waits for the intended state, unless its caller says otherwise. */
export const confirmTimeoutDefaultMs = 60_000;
