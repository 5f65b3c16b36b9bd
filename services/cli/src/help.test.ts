// Proves that the overview fits a screen and names only real commands, that the full list lacks none, and that a wrong
// name leads to the right one.
import { expect, test } from "vitest";
import { commands } from "./catalogue.ts";
import { allCommands, commandsUnder, overview, suggestionsFor } from "./help.ts";

/** The names in the first column. */
function namesIn(text: string): readonly string[] {
  return [...text.matchAll(/^ {2}(\S.*?) {2}/gm)].flatMap(([, names = ""]) => names.split(", "));
}

test("the overview and the next prompt fit 24 lines of 80 columns", () => {
  const lines = overview.split("\n");
  expect(lines.length).toBeLessThanOrEqual(24);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});

test("every name in the overview is a command, or a group of commands", () => {
  expect(namesIn(overview)).toContain("why");
  expect(namesIn(overview).filter((name) => commandsUnder(name, commands).length === 0)).toEqual([]);
});

test("the full list has every command once", () => {
  expect(namesIn(allCommands(commands)).toSorted()).toEqual(commands.map(({ name }) => name).toSorted());
});

test.each([
  ["upp", ["up"]],
  ["wyh deploy/web", ["why"]],
  ["WHY", ["why"]],
  ["dash", ["dashboard"]],
  ["hlep", ["help"]],
  ["tokn", ["token"]],
  ["tokn craete", ["token create"]],
  ["store snapshot restor", ["store snapshot restore"]],
  ["token frobnicate", ["token create", "token list", "token delete"]],
  ["rotate-ca", ["certs rotate-ca"]],
  ["get pods", ["kubectl get"]],
  ["rollback", ["undo"]],
  ["frobnicate", []],
  ["constructor", []],
])("for `keelson %s` it suggests %j", (typed, meant) => {
  expect(suggestionsFor(typed.split(" "), commands)).toEqual(meant);
});
