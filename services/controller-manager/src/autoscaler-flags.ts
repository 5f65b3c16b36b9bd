// Flags of the HorizontalPodAutoscaler controller: upstream's names and defaults.
import type { AutoscalerOptions } from "@keelson/controllers";
import type { FlagSpec, FlagValues } from "@keelson/process";

const duration = (seconds: number, help: string) =>
  ({ kind: "duration", default: seconds * 1000, unit: "s", help }) as const;

export const autoscalerFlags = {
  "horizontal-pod-autoscaler-sync-period": duration(15, "interval between reconciles of each HorizontalPodAutoscaler"),
  "horizontal-pod-autoscaler-downscale-stabilization": duration(
    300,
    "scale down only to the highest recommendation within this window",
  ),
  "horizontal-pod-autoscaler-tolerance": {
    kind: "string",
    default: "0.1",
    help: "minimum deviation of the actual-to-target metric ratio from 1.0 that causes scaling",
  },
  "horizontal-pod-autoscaler-cpu-initialization-period": duration(
    300,
    "period after a pod starts in which its CPU samples count only once it is ready",
  ),
  "horizontal-pod-autoscaler-initial-readiness-delay": duration(
    30,
    "period after a pod starts in which readiness changes count as initial readiness",
  ),
} as const satisfies FlagSpec;

/** Appends validation errors to `problems`. */
export function readAutoscalerFlags(values: FlagValues<typeof autoscalerFlags>, problems: string[]): AutoscalerOptions {
  const tolerance = Number(values["horizontal-pod-autoscaler-tolerance"]);
  if (!(tolerance >= 0) || values["horizontal-pod-autoscaler-tolerance"].trim() === "")
    problems.push("--horizontal-pod-autoscaler-tolerance must be a non-negative number");
  if (values["horizontal-pod-autoscaler-sync-period"] < 1000)
    problems.push("--horizontal-pod-autoscaler-sync-period must be at least 1s");
  return {
    syncPeriodMs: values["horizontal-pod-autoscaler-sync-period"],
    downscaleStabilizationMs: values["horizontal-pod-autoscaler-downscale-stabilization"],
    tolerance,
    cpuInitializationMs: values["horizontal-pod-autoscaler-cpu-initialization-period"],
    initialReadinessMs: values["horizontal-pod-autoscaler-initial-readiness-delay"],
  };
}
