// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `requireFreeSpace`. */
export { requireFreeSpace as requireRoom } from "./node/free-space.ts";
/** @deprecated Use `startGcTuning`. */
export { startGcTuning as careForHeap } from "./node/gc-tuning.ts";
