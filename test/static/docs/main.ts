// `npm run docs`: regenerates the pages and sections of the manual that come from the sources, and prints those that change.
// With `--check` it only prints them.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandReference } from "./command-reference.ts";
import { withDifferences } from "./differences.ts";
import { repository } from "./documents.ts";
import { withEffects } from "./effects.ts";
import { flagReference } from "./flag-reference.ts";
import { withPorts } from "./ports.ts";
import { unsupportedPage } from "./unsupported.ts";

const generators: Readonly<Record<string, (page: string) => string | Promise<string>>> = {
  "docs/reference/commands.md": commandReference,
  "docs/reference/flags.md": flagReference,
  "docs/reference/ports.md": withPorts,
  "docs/reference/unsupported.md": unsupportedPage,
  "docs/start/differences.md": (page) => withEffects(withDifferences(page)),
};

for (const [path, generate] of Object.entries(generators)) {
  const page = readFileSync(join(repository, path), "utf8");
  const generated = await generate(page);
  if (generated === page) continue;
  process.stdout.write(`${path}\n`);
  if (!process.argv.includes("--check")) writeFileSync(join(repository, path), generated);
}
