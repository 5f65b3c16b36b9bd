// Memory tuning for Keelson's own packages. No release promises these names.
export { type MemorySettings, memorySettings, memorySettingsOfService, supervisedHeapFlag } from "./programs.ts";
export { tuneProgram } from "./tune-program.ts";
export { gcTuningVariable } from "./v8.ts";
