// The flags for soft eviction, the age of unused images, and the pace of log rotation and of container restarts.
import { parseDuration } from "@keelson/base";
import { parseThresholds, type Thresholds } from "@keelson/pods";
import type { FlagSpec, FlagValues } from "@keelson/process";
import { imageAgeMinMs, logsEveryMs } from "../limits.ts";

export const upkeepFlags = {
  "eviction-soft": {
    kind: "list",
    default: [],
    help: "thresholds that trigger eviction once they have been crossed for their grace period",
  },
  "eviction-soft-grace-period": {
    kind: "list",
    default: [],
    help: "grace period of each soft threshold, e.g. memory.available=1m30s",
  },
  "eviction-max-pod-grace-period": {
    kind: "int",
    default: 0,
    min: -(2 ** 31),
    max: 2 ** 31 - 1,
    help: "most seconds that a pod gets to stop in a soft eviction; if negative, its own grace period",
  },
  "image-maximum-gc-age": {
    kind: "duration",
    default: 0,
    help: "remove an image that has been unused for this long; 0 disables that",
  },
  "container-log-monitor-interval": {
    kind: "duration",
    default: logsEveryMs,
    help: "how often container logs are checked for rotation",
  },
  "max-container-restart-period": {
    kind: "duration",
    default: 300_000,
    help: "longest delay of CrashLoopBackOff, from 1s to 5m",
  },
} as const satisfies FlagSpec;

export type SoftEviction = {
  readonly thresholds: Thresholds;
  /** How long each signal's threshold must stay crossed. */
  readonly gracePeriodsMs: Readonly<Record<string, number>>;
  readonly podGraceSecondsMax: number;
};

export type UpkeepConfig = {
  readonly softEviction: SoftEviction;
  readonly imageUnusedMaxMs: number | undefined;
  readonly logsEveryMs: number;
  readonly restartDelayMaxMs: number;
};

/** Adds to `problems` what is wrong. The bounds are upstream's. */
export function upkeepConfigOf(values: FlagValues<typeof upkeepFlags>, problems: string[]): UpkeepConfig {
  const imageMs = values["image-maximum-gc-age"];
  if (imageMs !== 0 && imageMs <= imageAgeMinMs) problems.push("--image-maximum-gc-age must be 0 or more than 2m");
  const logsMs = values["container-log-monitor-interval"];
  if (logsMs < 3_000) problems.push("--container-log-monitor-interval must be at least 3s");
  const restartMs = values["max-container-restart-period"];
  if (restartMs < 1_000 || restartMs > 300_000) problems.push("--max-container-restart-period must be from 1s to 5m");
  return {
    softEviction: softEvictionOf(values, problems),
    imageUnusedMaxMs: imageMs === 0 ? undefined : imageMs,
    logsEveryMs: logsMs,
    restartDelayMaxMs: restartMs,
  };
}

function softEvictionOf(values: FlagValues<typeof upkeepFlags>, problems: string[]): SoftEviction {
  const parsed = parseThresholds(values["eviction-soft"]);
  if (!parsed.ok) problems.push(...parsed.problems.map((problem) => `--eviction-soft: ${problem}`));
  const thresholds = parsed.ok ? parsed.thresholds : {};
  const gracePeriodsMs: Record<string, number> = {};
  for (const item of values["eviction-soft-grace-period"]) {
    const [, signal = "", duration = ""] = /^([A-Za-z.]+)=(.+)$/.exec(item) ?? [];
    const ms = parseDuration(duration);
    if (ms === undefined || ms < 0)
      problems.push(`--eviction-soft-grace-period must be signal=duration, not "${item}"`);
    else gracePeriodsMs[signal] = ms;
  }
  for (const signal of Object.keys(thresholds))
    if (gracePeriodsMs[signal] === undefined)
      problems.push(`--eviction-soft: ${signal} needs a period in --eviction-soft-grace-period`);
  const seconds = values["eviction-max-pod-grace-period"];
  return { thresholds, gracePeriodsMs, podGraceSecondsMax: seconds < 0 ? Number.POSITIVE_INFINITY : seconds };
}
