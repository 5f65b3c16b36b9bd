// The memory settings of each program.
export { type MemorySettings, memorySettings, memorySettingsOfService, supervisedHeapFlag } from "./programs.ts";
export { tuneProgram } from "./tune-program.ts";
export { gcTuningVariable } from "./v8.ts";
