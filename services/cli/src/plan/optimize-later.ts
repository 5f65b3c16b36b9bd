// Tunes V8 for a simulation. That runs thousands of functions often enough for the most expensive compiler, and ends before most of
// them have repaid it.
import { flushCompileCache } from "node:module";
import { setFlagsFromString } from "node:v8";

/** Leaves that compiler to functions that are ten times as hot as by default. Call it when the control plane's code is loaded. */
export function optimizeLater(): void {
  // Code that is cached after a flag has changed would be rejected at the next start.
  flushCompileCache();
  setFlagsFromString("--invocation-count-for-turbofan=30000");
}
