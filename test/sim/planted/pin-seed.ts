// Writes the seed that found a planted bug into the bug's definition, so that the next search tries it first.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const lists = ["*bugs.ts", "../../judges/history/*/planted-bugs.ts"].map((pattern) =>
  join(import.meta.dirname, pattern),
);

export function pinSeed(name: string, seed: number): void {
  for (const path of globSync(lists)) {
    const pinned = withSeed(readFileSync(path, "utf8"), { name, seed });
    if (pinned !== undefined) return writeFileSync(path, pinned);
  }
  throw new Error(`no list of planted bugs defines "${name}"`);
}

/** The formatted source of a list with that bug's seed set. Undefined if the list lacks the bug. */
export function withSeed(source: string, { name, seed }: { name: string; seed: number }): string | undefined {
  const start = source.indexOf(`\n    name: "${name}",\n`);
  if (start < 0) return undefined;
  const end = source.indexOf("\n  },", start);
  const fields = source.slice(start, end).replace(/\n {4}seed: [\d_]+,/, "");
  return `${source.slice(0, start)}${fields}\n    seed: ${seed},${source.slice(end)}`;
}
