// Names that only Keelson's own packages use. No release promises them.
export { lockLost } from "./plans/rejections.ts";
export type { RunningStore } from "./ports.ts";
