// The kubelet's flags for graceful node shutdown. Upstream has these settings only in its configuration file.
import { parseDuration } from "@keelson/base";
import { criticalPriority, type ShutdownPeriod } from "@keelson/pods";
import type { FlagSpec, FlagValues } from "@keelson/process";

export const shutdownFlags = {
  "shutdown-grace-period": {
    kind: "duration",
    default: 0,
    help: "time for stopping all pods when a host with systemd shuts down; 0 leaves them to systemd",
  },
  "shutdown-grace-period-critical-pods": {
    kind: "duration",
    default: 0,
    help: "the part of --shutdown-grace-period that is kept for critical pods, which stop last",
  },
  "shutdown-grace-period-by-pod-priority": {
    kind: "list",
    default: [],
    help: "instead of those two, the time for the pods from each priority upwards, e.g. 0=30s,100000=60s",
  },
  "shutdown-file": {
    kind: "string",
    default: undefined,
    help: "for a node without systemd: if this file exists at SIGTERM, pods are stopped first, and run again at the next start",
  },
} as const satisfies FlagSpec;

/** With `--shutdown-file` no host is waiting to power off, so most pods get all of their own grace period. */
const periodsWithFile: readonly ShutdownPeriod[] = [
  { priority: 0, seconds: 300 },
  { priority: criticalPriority, seconds: 60 },
];

/** Empty if graceful shutdown is off. */
export function shutdownPeriodsOf(
  values: FlagValues<typeof shutdownFlags>,
  problems: string[],
): readonly ShutdownPeriod[] {
  const { "shutdown-grace-period": totalMs, "shutdown-grace-period-critical-pods": criticalMs } = values;
  const byPriority = values["shutdown-grace-period-by-pod-priority"];
  if (byPriority.length > 0 && (totalMs !== 0 || criticalMs !== 0))
    problems.push("--shutdown-grace-period-by-pod-priority cannot be combined with the other shutdown grace periods");
  if (criticalMs > totalMs)
    problems.push("--shutdown-grace-period-critical-pods must not exceed --shutdown-grace-period");
  if ([totalMs, criticalMs].some((ms) => ms !== 0 && ms < 1_000))
    problems.push("a shutdown grace period must be 0 or at least 1s");
  if (byPriority.length > 0) return byPriority.map((item) => periodOf(item, problems));
  if (totalMs === 0) return values["shutdown-file"] ? periodsWithFile : [];
  return [
    { priority: 0, seconds: Math.floor((totalMs - criticalMs) / 1000) },
    { priority: criticalPriority, seconds: Math.floor(criticalMs / 1000) },
  ];
}

function periodOf(item: string, problems: string[]): ShutdownPeriod {
  const [, priority = "", duration = ""] = /^(-?\d+)=(.+)$/.exec(item) ?? [];
  const ms = parseDuration(duration) ?? -1;
  if (ms < 0) problems.push(`--shutdown-grace-period-by-pod-priority must list priority=duration, not "${item}"`);
  return { priority: Number(priority), seconds: Math.floor(ms / 1000) };
}
