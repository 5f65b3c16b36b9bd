// `npm run parity -- fields`: counts the fields that have a scenario or are rejected or warned about, and prints those
// that are left. With `--verbose`, prints all. Exit code 1 if any is left.
import { loadScenarioFiles } from "../catalog.ts";
import { type Coverage, coverageOf } from "./field-list.ts";

const titles: Readonly<Record<Coverage, string>> = {
  scenario: "have a scenario",
  "own test": "have a test of their own: no component of upstream reads them",
  warned: "are warned about: they have no effect",
  dropped: "are warned about and dropped: their feature gate is disabled",
  rejected: "are rejected",
  inside: "occur only inside a field that is warned about or rejected",
  left: "are left",
};

export async function printFields(argv: readonly string[]): Promise<number> {
  const coverage = coverageOf((await loadScenarioFiles()).flatMap(({ scenarios }) => scenarios));
  const lines = [`${Object.values(coverage).flat().length} fields`];
  for (const [group, title] of Object.entries(titles) as [Coverage, string][]) {
    lines.push(`${String(coverage[group].length).padStart(5)} ${title}`);
    if (group === "left" || argv.includes("--verbose")) lines.push(...coverage[group].map((name) => `        ${name}`));
  }
  process.stdout.write(`${lines.join("\n")}\n`);
  return coverage.left.length === 0 ? 0 : 1;
}
