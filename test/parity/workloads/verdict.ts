// Compares Keelson's observations with upstream's, given the intended differences.
import { isDeepStrictEqual } from "node:util";
import { differences as pods } from "./differences/pods.ts";
import { differences as traffic } from "./differences/traffic.ts";
import { differences as workloads } from "./differences/workloads.ts";
import type { Difference } from "./scenario.ts";

type Observations = Readonly<Record<string, unknown>>;

export type Verdict = {
  /** `known`: the only differences are intended ones. */
  readonly kind: "equal" | "known" | "different";
  readonly details: readonly string[];
};

export const differences = { pods, workloads, traffic } as const;

/** The values that the lists expect of Keelson in this scenario. */
export function intendedIn(scenario: string, lists: readonly Difference[] = Object.values(differences).flat()) {
  return Object.fromEntries(lists.flatMap(({ observed }) => Object.entries(observed[scenario] ?? {}))) as Observations;
}

export function judge(seen: { upstream: Observations; keelson: Observations; intended: Observations }): Verdict {
  const { upstream, keelson, intended } = seen;
  const details = Object.keys({ ...upstream, ...keelson, ...intended }).flatMap((name) => {
    const isListed = Object.hasOwn(intended, name);
    const values = [`  upstream: ${JSON.stringify(upstream[name])}`, `  keelson:  ${JSON.stringify(keelson[name])}`];
    if (isDeepStrictEqual(upstream[name], keelson[name]))
      return isListed ? [`${name}: listed as a difference, but equal`] : [];
    if (!isListed) return [`${name}:`, ...values];
    if (isDeepStrictEqual(intended[name], keelson[name])) return [];
    return [`${name}:`, ...values, `  listed:   ${JSON.stringify(intended[name])}`];
  });
  if (details.length > 0) return { kind: "different", details };
  return { kind: Object.keys(intended).length > 0 ? "known" : "equal", details };
}
