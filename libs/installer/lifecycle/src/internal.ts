// Names that only Keelson's own packages use. No release promises them.
export { isSuperseded } from "./facts.ts";
export { lockLost } from "./plans/rejections.ts";
export { obstacleToTakingOver } from "./plans/restore.ts";
export type { RunningStore } from "./ports.ts";
