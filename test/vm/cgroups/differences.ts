// Where Keelson's kubelet may differ from upstream's on the host, and why.
import type { Observation } from "./observe.ts";

export type Difference = {
  readonly key: string;
  readonly upstream: string | undefined;
  readonly keelson: string | undefined;
};

export const listedDifferences: readonly { readonly key: RegExp; readonly reason: string }[] = [];

export function differencesOf(upstream: Observation, keelson: Observation): readonly Difference[] {
  return [...new Set([...Object.keys(upstream), ...Object.keys(keelson)])]
    .filter((key) => upstream[key] !== keelson[key])
    .sort()
    .map((key) => ({ key, upstream: upstream[key], keelson: keelson[key] }));
}
