// Collects the results of a run, and prints the differences grouped by their cause.
import { type Aspect, aspects, countedOnly, differencesOf, isListedBy, type ListedDifference } from "./compare.ts";
import type { Outcome } from "./outcome.ts";

type Group = { readonly aspect: Aspect; readonly detail: string; readonly cases: string[] };

export type ComparedCase = {
  /** `Kind base: operation edits` */
  readonly name: string;
  /** How it was sent: `json`, `apply`, … */
  readonly transport: string;
  readonly upstream: Outcome | undefined;
  readonly ours: Outcome | undefined;
};

export class Report {
  readonly #groups = new Map<string, Group>();
  readonly #counts = new Map<string, number>();
  readonly #used = new Set<ListedDifference>();

  add({ name, transport, upstream, ours }: ComparedCase, listed: readonly ListedDifference[]): void {
    const tallies = new Set<string>();
    for (const difference of differencesOf(upstream, ours)) {
      const { aspect, detail } = difference;
      const entries = listed.filter((entry) => isListedBy(entry, name, difference));
      for (const entry of entries) this.#used.add(entry);
      if (entries.length > 0) {
        tallies.add("listed").add(`listed ${aspect}`);
        continue;
      }
      tallies.add(aspect);
      if (!countedOnly.has(aspect)) tallies.add("different");
      // Values and list indexes vary within one cause.
      const key = `${aspect} ${name.split(" ")[0]} ${detail.replaceAll(/"(?:[^"\\]|\\.)*"|-?\d+/g, "")}`;
      const group = this.#groups.get(key) ?? { aspect, detail, cases: [] };
      this.#groups.set(key, group);
      group.cases.push(`${name} [${transport}]`);
    }
    if (tallies.has("different")) tallies.delete("listed");
    if ((upstream?.code ?? 0) >= 300) tallies.add("invalid");
    for (const tally of [...tallies, "cases", `as ${transport}`]) this.#counts.set(tally, this.count(tally) + 1);
  }

  /** The number of cases: all (`cases`), `different`, `listed`, or with an unlisted difference in an aspect. */
  count(tally: string): number {
    return this.#counts.get(tally) ?? 0;
  }

  stale(listed: readonly ListedDifference[]): string[] {
    return listed.filter((entry) => !this.#used.has(entry)).map(({ reason }) => `stale listed difference: ${reason}`);
  }

  /** One paragraph per cause, with its first cases. */
  differences(shown: (aspect: Aspect) => boolean, examples: number): string[] {
    return aspects
      .filter(shown)
      .flatMap((aspect) => [...this.#groups.values()].filter((group) => group.aspect === aspect))
      .map(({ aspect, detail, cases }) =>
        [`${aspect} ×${cases.length} ${detail}`, ...cases.slice(0, examples).map((name) => `    ${name}`)].join("\n"),
      );
  }

  summary(): string[] {
    const counted = (prefix: string): string =>
      [...this.#counts]
        .filter(([tally]) => tally.startsWith(prefix))
        .map(([tally, count]) => `${tally.slice(prefix.length)} ${count}`)
        .sort()
        .join(", ");
    const [cases, listed, different] = [this.count("cases"), this.count("listed"), this.count("different")];
    return [
      `${cases} cases, of which upstream rejects ${this.count("invalid")}; sent as ${counted("as ")}`,
      `listed: ${counted("listed ") || "none"}`,
      `not listed: ${aspects.map((aspect) => `${aspect} ${this.count(aspect)}`).join(", ")}`,
      `${cases - listed - different} cases equal, ${listed} known differences, ${different} different`,
    ];
  }
}
