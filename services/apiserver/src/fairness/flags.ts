// Flags for request concurrency limits, with upstream's names.
import type { FlagSpec, FlagValues } from "@keelson/process";

export const fairnessFlags = {
  "enable-priority-and-fairness": {
    kind: "bool",
    default: true,
    help: "enable API Priority and Fairness; if false, requests beyond the in-flight limits are rejected",
  },
  "max-requests-inflight": {
    kind: "int",
    default: 400,
    min: 0,
    help: "maximum number of non-mutating requests in flight; with Priority and Fairness, the two limits are added up",
  },
  "max-mutating-requests-inflight": {
    kind: "int",
    default: 200,
    min: 0,
    help: "maximum number of mutating requests in flight; with Priority and Fairness, the two limits are added up",
  },
} as const satisfies FlagSpec;

export type FairnessConfig = { readonly isFair: boolean; readonly reads: number; readonly mutations: number };

export function fairnessConfigOf(values: FlagValues<typeof fairnessFlags>): FairnessConfig {
  return {
    isFair: values["enable-priority-and-fairness"],
    reads: values["max-requests-inflight"],
    mutations: values["max-mutating-requests-inflight"],
  };
}
