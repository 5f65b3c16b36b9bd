// The flags of single admission plugins.
import type { FlagSpec, FlagValues } from "@keelson/process";
import type { DefaultTolerations } from "./pod-defaults.ts";

const seconds = { kind: "int", default: 300, min: 0, max: 2 ** 31 } as const;

export const defaultTolerationFlags = {
  "default-not-ready-toleration-seconds": { ...seconds, help: "how long new pods stay on a node that is not ready" },
  "default-unreachable-toleration-seconds": { ...seconds, help: "how long new pods stay on an unreachable node" },
} as const satisfies FlagSpec;

export function defaultTolerationsOf(values: FlagValues<typeof defaultTolerationFlags>): DefaultTolerations {
  return {
    notReadySeconds: values["default-not-ready-toleration-seconds"],
    unreachableSeconds: values["default-unreachable-toleration-seconds"],
  };
}
