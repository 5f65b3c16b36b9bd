// Where Keelson's kubelet may differ from upstream's on the host, and why.
import type { Observation } from "./observe.ts";

export type Difference = {
  readonly key: string;
  readonly upstream: string | undefined;
  readonly keelson: string | undefined;
};

export const listedDifferences: readonly { readonly key: RegExp; readonly reason: string }[] = [
  {
    key: /^kubepods(\.slice)? cpuset\.cpus$/,
    reason:
      "Upstream lists the CPUs that are online when it starts. Keelson leaves the list empty, which means all, also those added later.",
  },
  {
    key: /^(kubepods(\.slice)? memory\.max|node (capacity|allocatable)\.memory)$/,
    reason:
      "The guest's memory differs by a few pages from boot to boot. recordings.test.ts compares these values for the recorded memory.",
  },
];

export function differencesOf(upstream: Observation, keelson: Observation): readonly Difference[] {
  return [...new Set([...Object.keys(upstream), ...Object.keys(keelson)])]
    .filter((key) => upstream[key] !== keelson[key])
    .sort()
    .map((key) => ({ key, upstream: upstream[key], keelson: keelson[key] }));
}
