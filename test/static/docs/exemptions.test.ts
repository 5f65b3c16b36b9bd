// Checks test/exemptions.md: the manual has the words that it quotes, and it lacks no exemption that the judges name.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "./documents.ts";

const read = (path: string): string => readFileSync(join(repository, "test", path), "utf8");
const list = read("exemptions.md");

test("the manual admits each exemption", () => {
  const rows = list.split("\n").filter((line) => line.startsWith("| ") && !line.endsWith("The manual says |"));
  const isAdmitted = (row: string): boolean => {
    const [, words = "", page] = /\| \[([^\]]+)\]\((\.\.\/docs\/[^)]+)\) \|$/.exec(row) ?? [];
    return page !== undefined && read(page).replaceAll(/\s+/g, " ").includes(words);
  };
  expect(rows.length).toBeGreaterThan(30);
  expect(rows.filter((row) => !isAdmitted(row))).toEqual([]);
});

test.each([
  ["undo", read("judges/history/twins/verdict.ts").match(/(?<=^ {2}"?)[a-z-]+(?="?: \()/gm)],
  ["the backup", read("judges/backup/judge/events.ts").match(/(?<=excuses\.add\(")\w+/g)],
  ["the comparisons", globSync("test/parity/**/differences.ts", { cwd: repository })],
])("each exemption of %s is listed", (_, names) => {
  expect(names?.length).toBeGreaterThan(2);
  expect(names?.filter((name) => !list.includes(`\`${name}\``))).toEqual([]);
});
