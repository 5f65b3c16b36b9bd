// Static checks of the manual's shell blocks: syntax, flags and labels. Nothing is executed here. End-to-end tests execute
// the blocks labelled `sh run` and `sh on MACHINE`; no test executes a plain `sh` block, so in the README and in Start
// each of those must say why.
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { blocksOf, commandsOf, type ShellBlock, shellBlocks } from "./commands.ts";
import { pathExists, readDocuments, repository } from "./documents.ts";
import { unknownFlags } from "./flags.ts";

const blocks = shellBlocks();

test("every shell block is valid bash", () => {
  // One shell starts all the others, because a fork of this large process is slow.
  const printStatuses = `while IFS= read -r -d '' block; do bash -n <<<"$block"; echo $?; done`;
  const input = blocks.map(({ text }) => `${text}\0`).join("");
  const statuses = spawnSync("bash", ["-c", printStatuses], { input, encoding: "utf8" }).stdout.split("\n");
  const invalid = blocks.filter((_, i) => statuses[i] !== "0");
  expect(blocks.length).toBeGreaterThan(30);
  expect(invalid.map(({ place }) => place)).toEqual([]);
});

test("every flag that a shell block passes to a Keelson program exists", () => {
  const unknown = blocks.flatMap(({ place, text }) =>
    commandsOf(text).flatMap((command) => unknownFlags(command).map((flag) => `${place}: ${flag}`)),
  );
  expect(unknown).toEqual([]);
});

test("the flag check finds a wrong flag, and ignores other programs", () => {
  expect(unknownFlags("A=b keelson up --detach --members=3")).toEqual(["--members"]);
  expect(unknownFlags("keelson store up --members 3 | grep --color x")).toEqual([]);
  expect(unknownFlags("keelson-store --name m1 --nmae m2")).toEqual(["--nmae"]);
  expect(unknownFlags("keelson at 5s get pods --show-labels")).toEqual([]);
});

test("a block's label is `run`, `run last` or `on MACHINE`, if it has one", () => {
  const mislabelled = blocks.filter(({ label }) => !/^(|run|run last|on( [a-z0-9-]+)+)$/.test(label));
  expect(mislabelled.map(({ place }) => place)).toEqual([]);
  expect(blocks.filter(({ isRun }) => isRun).length).toBeGreaterThan(10);
});

test("every page with `sh on MACHINE` blocks is named by an end-to-end test that reads shell blocks", () => {
  const runners = globSync("test/e2e/**/*.ts", { cwd: repository })
    .map((path) => readFileSync(join(repository, path), "utf8"))
    .filter((source) => source.includes("shellBlocks()") || source.includes("followPage("));
  const pages = new Set(blocks.filter(({ machines }) => machines.length > 0).map(({ place }) => place.split(":")[0]));
  expect(pages.size).toBeGreaterThan(1);
  expect([...pages].filter((page) => !runners.some((source) => source.includes(`"${page}"`)))).toEqual([]);
});

const isFirstRead = (place: string): boolean => /^(?:README\.md|docs\/start\/)/.test(place);

/** A block must be either run or marked as not run, and not both. */
function isAccountedFor({ label, whyNotRun }: ShellBlock): boolean {
  const isExecuted = label !== "";
  const isMarked = whyNotRun !== undefined;
  return isExecuted !== isMarked;
}

test("every shell block of the README and of Start is run by a test, or says why not", () => {
  const first = blocks.filter(({ place }) => isFirstRead(place));
  expect(first.length).toBeGreaterThan(10);
  expect(
    first.filter((block) => !isAccountedFor(block)).map(({ place }) => place),
    "label it `sh run`, or put <!-- Not run by a test: REASON --> on the line before it",
  ).toEqual([]);
});

test("that check finds a block without a reason, and a reason on a block that is run", () => {
  const mark = "<!-- Not run by a test: it needs Docker. -->\n";
  const openings = ["```sh run", `${mark}\`\`\`sh`, "```sh", `${mark}\n\`\`\`sh`, `${mark}\`\`\`sh run`];
  const page = openings.map((opening) => `${opening}\nls\n\`\`\`\n`).join("\n");
  expect(blocksOf("page.md", page).map(isAccountedFor)).toEqual([true, true, false, false, false]);
});

test("no shell block of the README or of Start escapes those checks by another name or by an indent", () => {
  const escaping = readDocuments()
    .map(({ path }) => path)
    .filter(isFirstRead)
    .filter((path) => /^(?:```(?:bash|shell|zsh)| +```sh)/m.test(readFileSync(join(repository, path), "utf8")));
  expect(escaping).toEqual([]);
});

test("the tests that a reason names exist", () => {
  const named = blocks.flatMap(({ whyNotRun = "" }) => whyNotRun.match(/\btest\/[\w./-]*\w/g) ?? []);
  expect(named.length).toBeGreaterThan(3);
  expect(named.filter((path) => !pathExists("README.md", path))).toEqual([]);
});
