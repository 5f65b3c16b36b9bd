// Proves that every planted bug still applies to the product's source. `npm run sim -- planted`, which `npm test` runs,
// proves that each is found.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { plantedBugs } from "./bugs.ts";
import { editsOf } from "./planted-bug.ts";

const repository = join(import.meta.dirname, "../../..");

test.each(plantedBugs)("$name has its place", (bug) => {
  for (const { file, find, replace } of editsOf(bug, false)) {
    expect(readFileSync(join(repository, file), "utf8")).toContain(find);
    expect(replace).not.toBe(find);
  }
});
