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

/** Keelson's listed value of one observation. */
type Intended = ReadonlyMap<string, { readonly value: unknown; readonly upstreamVaries: boolean }>;

/** What the lists expect of Keelson in this scenario, by observation. */
export function intendedIn(
  scenario: string,
  lists: readonly Difference[] = Object.values(differences).flat(),
): Intended {
  return new Map(
    lists.flatMap(({ observed, upstreamVaries = false }) =>
      Object.entries(observed[scenario] ?? {}).map(([name, value]) => [name, { value, upstreamVaries }] as const),
    ),
  );
}

export function judge(seen: { upstream: Observations; keelson: Observations; intended: Intended }): Verdict {
  const { upstream, keelson, intended } = seen;
  const names = new Set([...Object.keys({ ...upstream, ...keelson }), ...intended.keys()]);
  const details = [...names].flatMap((name) => {
    const listed = intended.get(name);
    const isEqual = isDeepStrictEqual(upstream[name], keelson[name]);
    const lines = [
      `${name}:`,
      `  upstream: ${JSON.stringify(upstream[name])}`,
      `  keelson:  ${JSON.stringify(keelson[name])}`,
    ];
    if (listed === undefined) return isEqual ? [] : lines;
    if (isEqual && !listed.upstreamVaries) return [`${name}: listed as a difference, but equal`];
    return isDeepStrictEqual(listed.value, keelson[name])
      ? []
      : [...lines, `  listed:   ${JSON.stringify(listed.value)}`];
  });
  if (details.length > 0) return { kind: "different", details };
  return { kind: intended.size > 0 ? "known" : "equal", details };
}
