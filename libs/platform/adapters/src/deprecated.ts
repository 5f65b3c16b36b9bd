// Deprecated aliases of renamed exports, kept for programs written against earlier releases.
import { collectYoung } from "./memory/v8.ts";

/** @deprecated Use `requireFreeSpace`. */
export { requireFreeSpace as requireRoom } from "./node/free-space.ts";
/** @deprecated Use `startGcTuning`. */
export { startGcTuning as careForHeap } from "./memory/gc-tuning.ts";

/** @deprecated Returns a function that forces a young collection. Programs force their own by `memory/programs.json`. */
export function createYoungCollection(): () => void {
  return collectYoung;
}
