// Checks that the generated pages match the sources. The generator runs in a process of its own, because Node.js loads the
// whole CLI much faster than the test runner does.
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "./documents.ts";
import { flagsOfProgram } from "./flags.ts";

test("the generated pages are up to date: else run `npm run docs`", () => {
  const env = { ...process.env, NODE_COMPILE_CACHE: join(repository, "node_modules/.cache/node") };
  const main = join(import.meta.dirname, "main.ts");
  expect(execFileSync(process.execPath, [main, "--check"], { encoding: "utf8", env })).toBe("");
}, 120_000);

test("the reference has the flags of every component", () => {
  const programs = globSync("services/*/src/main.ts", { cwd: repository })
    .map((main) => readFileSync(join(repository, main), "utf8"))
    .flatMap((source) => /name: "(keelson-[a-z-]+)"/.exec(source)?.[1] ?? []);
  expect(programs.length).toBeGreaterThan(10);
  expect(programs.filter((program) => flagsOfProgram(program).size === 0)).toEqual([]);
});
