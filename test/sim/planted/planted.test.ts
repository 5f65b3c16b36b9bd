// Proves that every planted bug still applies to the product's source. `npm run sim -- planted`, which runs nightly,
// proves that each is found.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { plantedBugs } from "./bugs.ts";
import { withSeed } from "./pin-seed.ts";
import { editsOf } from "./planted-bug.ts";

const repository = join(import.meta.dirname, "../../..");

test.each(plantedBugs)("$name has its place", (bug) => {
  for (const { file, find, replace } of editsOf(bug, false)) {
    expect(readFileSync(join(repository, file), "utf8")).toContain(find);
    expect(replace).not.toBe(find);
  }
});

test("the list of bugs loads no file that a bug changes, which would then stay as it is", () => {
  const program = `
    require("node:module").registerHooks({ load: (url, context, next) => (process.stdout.write(url + " "), next(url, context)) });
    import("./bugs.ts");`;
  const loaded = execFileSync(process.execPath, ["-e", program], { cwd: import.meta.dirname, encoding: "utf8" });
  expect(loaded).toContain("/cluster-bugs.ts");
  const edited = plantedBugs.flatMap((bug) => editsOf(bug, false)).map(({ file }) => file);
  expect(edited.filter((file) => loaded.includes(`/${file} `))).toEqual([]);
});

test("pinning a seed changes that bug alone, whether or not it had one", () => {
  const list = (first: string, second: string): string =>
    `[\n  {\n    name: "a",${first}\n  },\n  {\n    name: "b",${second}\n  },\n]`;
  const source = list("", "\n    seed: 2,");
  expect(withSeed(source, { name: "a", seed: 7 })).toBe(list("\n    seed: 7,", "\n    seed: 2,"));
  expect(withSeed(source, { name: "b", seed: 7 })).toBe(list("", "\n    seed: 7,"));
  expect(withSeed(source, { name: "c", seed: 7 })).toBeUndefined();
});
