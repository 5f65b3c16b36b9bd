// Where Keelson's kubelet may differ from upstream's on the host, and why.
import type { Observation } from "./observe.ts";

export type Difference = {
  readonly key: string;
  readonly upstream: string | undefined;
  readonly keelson: string | undefined;
};

type Listed = {
  readonly key: RegExp;
  /** If set, both values must be numbers that differ by at most this share. */
  readonly tolerance?: number;
  readonly reason: string;
};

const listedDifferences: readonly Listed[] = [
  {
    key: /^kubepods(\.slice)? cpuset\.cpus$/,
    reason:
      "Upstream lists the CPUs that are online when it starts. Keelson leaves the list empty, which means all, also those added later.",
  },
  {
    key: /^(kubepods(\.slice)? memory\.max|node (capacity|allocatable)\.memory)$/,
    tolerance: 0.001,
    reason:
      "The guest's memory differs by a few pages from boot to boot. recordings.test.ts compares these values for the recorded memory.",
  },
  {
    key: /(^kubepods(\.slice)?|\.scope) pids\.max$/,
    tolerance: 0.001,
    reason: "The kernel derives threads-max from that memory, and systemd gives each scope 15 % of it.",
  },
];

export function isListed({ key, upstream = "", keelson = "" }: Difference): boolean {
  const deviation = Math.abs(Number.parseFloat(keelson) / Number.parseFloat(upstream) - 1);
  return listedDifferences.some(
    (listed) => listed.key.test(key) && (listed.tolerance === undefined || deviation <= listed.tolerance),
  );
}

export function differencesOf(upstream: Observation, keelson: Observation): readonly Difference[] {
  return [...new Set([...Object.keys(upstream), ...Object.keys(keelson)])]
    .filter((key) => upstream[key] !== keelson[key])
    .sort()
    .map((key) => ({ key, upstream: upstream[key], keelson: keelson[key] }));
}
