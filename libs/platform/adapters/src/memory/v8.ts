// The only module that changes V8's flags at run time or forces a collection. With GC tuning switched off it does neither,
// so no caller needs to know about the switch.
import { flushCompileCache } from "node:module";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

export const gcTuningVariable = "KEELSON_GC_TUNING";

type Collect = (options: { readonly type: "minor" | "major"; readonly flavor?: "last-resort" }) => void;

const state: { isOn: boolean; hasChangedFlags: boolean; collect: Collect | undefined } = {
  isOn: process.env[gcTuningVariable]?.trim().toLowerCase() !== "off",
  hasChangedFlags: false,
  collect: undefined,
};

/** Overrides the environment variable, for a program that has the flag --gc-tuning. */
export function switchGcTuning(isOn: boolean): void {
  state.isOn = isOn;
}

export function isGcTuningOn(): boolean {
  return state.isOn;
}

/** Call it when the program's code is loaded: V8 rejects compiled code that was cached under other flags. */
export function setV8Flags(flags: readonly string[]): void {
  if (!state.isOn || flags.length === 0) return;
  if (!state.hasChangedFlags) flushCompileCache();
  state.hasChangedFlags = true;
  for (const flag of flags) setFlagsFromString(flag);
}

/**
 * Call it before the program gets busy. V8 optimizes code on the assumption that no ArrayBuffer has ever been detached. The first
 * one that is, by us or by any library, discards all optimized code that uses a typed array, and stalls a busy process for
 * hundreds of milliseconds.
 */
export function expectDetachedBuffers(): void {
  new ArrayBuffer(8).transfer();
}

/** Frees short-lived memory. It takes a few milliseconds, and less when more of that memory is garbage. */
export function collectYoung(): void {
  collector()?.({ type: "minor" });
}

/** Runs a full collection that also returns memory to the operating system. */
export function collectAll(): void {
  collector()?.({ type: "major", flavor: "last-resort" });
}

function collector(): Collect | undefined {
  if (!state.isOn) return undefined;
  if (state.collect === undefined) {
    setV8Flags(["--expose-gc"]);
    state.collect = runInNewContext("gc") as Collect;
  }
  return state.collect;
}
