// Proves that every test file runs exactly once, in CI or at night, by asking vitest which files each pass would run. Also
// checks that the nightly run comes in short parts, and that its workflow runs them all.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { nightlyParts, partMinutesMax } from "../../runners/nightly/tiers.ts";
import { nightlyGroups, passOf, selections, type Step } from "../../runners/suite/selections.ts";
import { readSources, repository } from "./sources.ts";

async function filesOf({ args }: Step): Promise<readonly string[]> {
  const list = [join(repository, "node_modules/vitest/vitest.mjs"), "list", ...args, "--filesOnly", "--json"];
  const { stdout } = await promisify(execFile)(process.execPath, list, { cwd: repository });
  return (JSON.parse(stdout) as readonly { readonly file: string }[]).map(({ file }) => relative(repository, file));
}

test("every test file belongs to exactly one of CI and the nightly run", { timeout: 120_000 }, async () => {
  const passes = [...(selections["all"]?.passes ?? []), passOf(nightlyGroups)];
  const run = (await Promise.all(passes.map(filesOf))).flat();
  const wrong = readSources()
    .filter(({ path }) => path.endsWith(".test.ts"))
    .map(({ path }) => ({ path, runs: run.filter((file) => file === path).length }))
    .filter(({ runs }) => runs !== 1);
  expect(wrong).toEqual([]);
});

test("each group that CI leaves out is selected by exactly one nightly part", () => {
  const selected = nightlyParts.flatMap(({ selection }) => selection ?? []);
  expect(selected.toSorted()).toEqual(nightlyGroups.map(({ name }) => name).toSorted());
});

test(`no nightly part takes more than ${partMinutesMax} minutes`, () => {
  expect(nightlyParts.filter(({ minutes }) => minutes > partMinutesMax).map(({ name }) => name)).toEqual([]);
});

test("the nightly workflow runs every part that installs what it needs", () => {
  const workflow = readFileSync(join(repository, ".github/workflows/nightly.yml"), "utf8");
  expect(/^ +part:\s+\[([^\]]*)\]/m.exec(workflow)?.[1]?.match(/[\w-]+/g)).toEqual(
    nightlyParts.filter(({ needsManualSetup }) => needsManualSetup !== true).map(({ name }) => name),
  );
});
