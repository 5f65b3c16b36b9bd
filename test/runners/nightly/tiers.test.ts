// Proves that the parts of the nightly run name files that exist, and leave out no scenario of the virtual machines.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "../../static/docs/documents.ts";
import { scenarios } from "../../interop/vm/scenarios.ts";
import { isNamed, nightlyParts } from "./tiers.ts";

const budget = { seed: 1, minutes: 10 };

test("every command starts a file that exists", () => {
  const files = nightlyParts.flatMap(({ commands }) => commands(budget).map(([file = ""]) => file));
  expect(files.length).toBeGreaterThan(nightlyParts.length);
  expect(files.filter((file) => !existsSync(join(repository, file)))).toEqual([]);
});

test("a part's name selects only that part, and a tier's name all its parts", () => {
  const selectedBy = (name: string): string[] =>
    nightlyParts.filter((part) => isNamed(part, name)).map((part) => part.name);
  expect(nightlyParts.map(({ name }) => selectedBy(name))).toEqual(nightlyParts.map(({ name }) => [name]));
  expect(selectedBy("history")).toEqual(["history-rights", "history-incidents", "history-twins"]);
});

test("the parts of vm run all its scenarios", () => {
  const commands = nightlyParts.filter((part) => isNamed(part, "vm")).flatMap((part) => part.commands(budget));
  const named = new Set(commands.flatMap(([_program, _command, ...names]) => names));
  expect(named).toEqual(new Set(scenarios.map(({ name }) => name)));
});
