// The limits of background work (turns.ts).

/** Slices of background work per turn of the event loop, and the time after which no further one starts. */
export const turnTasksMax = 64;
export const turnMs = 4;

/** In a busy process, background work by default gets this part of the time that it waited for its turn, up to the maximum. */
export const busyShare = 0.5;
export const busyTurnMsMax = 20;

/** The longest pause after a turn while requests are in flight. */
export const pauseMsMax = 10;
