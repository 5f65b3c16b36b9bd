// `node test/judges/backup/judge/main.ts [--seed N] [--seeds N] [--checkout DIRECTORY]`: judges the continuous backup on generated
// histories, and prints each kind of fault with the number of seeds that show it. The exit code is 1 if there is one, or if a
// hundred seeds never had some event or never restored anything.
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { events } from "./events.ts";
import { loadProduct } from "./product.ts";
import { runSeed } from "./run-seed.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    seeds: { type: "string", default: "100" },
    checkout: { type: "string", default: resolve(import.meta.dirname, "../../../..") },
  },
});
const first = Number(values.seed);
const seeds = Number(values.seeds);
if (!Number.isSafeInteger(first) || !Number.isSafeInteger(seeds)) throw new Error("--seed and --seeds are integers");
const product = await loadProduct(resolve(values.checkout));
const say = (line: string): void => void process.stdout.write(`${line}\n`);

const faults = new Map<string, { seeds: number; example: string; length: number }>();
const counts = new Map([...Object.keys(events), "restores to a time", "offered ranges"].map((name) => [name, 0]));
const count = (name: string, more: number): void => void counts.set(name, (counts.get(name) ?? 0) + more);
for (let seed = first; seed < first + seeds; seed++) {
  const { story, findings, restored, offered } = await runSeed(product, seed).catch((error: unknown) => {
    const crash = new Map([["a crash", error instanceof Error ? String(error.stack) : String(error)]]);
    return { story: [], findings: crash, restored: 0, offered: 0 };
  });
  for (const name of story) count(name, 1);
  count("restores to a time", restored);
  count("offered ranges", offered);
  for (const [kind, detail] of findings) {
    const example = { example: `seed ${seed} (${story.join("; ")}), ${detail}`, length: story.length };
    const known = faults.get(kind) ?? { seeds: 0, ...example };
    faults.set(kind, { ...known, ...(story.length < known.length && example), seeds: known.seeds + 1 });
  }
}

for (const [kind, fault] of faults) say(`${kind}: ${fault.seeds} seeds\n  ${fault.example}`);
say([...counts].map(([name, times]) => `${name}: ${times}`).join("; "));
const never = seeds < 100 ? [] : [...counts].filter(([, times]) => times === 0).map(([name]) => name);
if (never.length > 0) say(`never happened: ${never.join("; ")}`);
say(`${faults.size} kinds of faults in ${seeds} seeds from ${first}`);
process.exitCode = faults.size + never.length === 0 ? 0 : 1;
