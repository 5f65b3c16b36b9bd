// Upstream's outcomes on disk: one file per kind, one line per case, with tabs between the name, the status code and the
// rest. Long phrases are written once, at the end of the file, and referred to by a hash.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { hashOf } from "./cases.ts";
import { testdata } from "./fixtures.ts";
import type { Outcome } from "./outcome.ts";

const phraseMin = 24;
const marks = { causes: "!", warnings: "?", changes: "+" } as const;

const fileOf = (kind: string): string => `${testdata}recorded/${kind}.tsv`;

export function writeRecording(kind: string, outcomes: ReadonlyMap<string, Outcome>): void {
  const phrases = new Map<string, string>();
  const referred = (phrase: string): string => {
    if (phrase.length < phraseMin) return phrase;
    const key = `§${hashOf(phrase).toString(36)}`;
    phrases.set(key, phrase);
    return key;
  };
  const lines = [...outcomes].map(([name, outcome]) => {
    const parts = (["causes", "warnings", "changes"] as const).flatMap((aspect) =>
      outcome[aspect].map((text) => marks[aspect] + text.split(": ").map(referred).join(": ")),
    );
    return [name, `${outcome.code} ${outcome.managers}`.trim(), ...parts].join("\t");
  });
  const table = [...phrases].map((entry) => entry.join("\t"));
  writeFileSync(fileOf(kind), `${[...lines.sort(), ...table.sort()].join("\n")}\n`);
}

export function readRecording(kind: string): Map<string, Outcome> {
  if (!existsSync(fileOf(kind))) return new Map();
  const rows = readFileSync(fileOf(kind), "utf8")
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => line.split("\t") as [string, string, ...string[]]);
  const phrases = new Map(rows.filter(([key]) => key.startsWith("§")).map(([key, phrase]) => [key, phrase]));
  const outcomes = new Map<string, Outcome>();
  for (const [name, head, ...parts] of rows.filter(([key]) => !phrases.has(key))) {
    const [code, managers = ""] = head.split(" ");
    const marked = (mark: string): string[] =>
      parts
        .filter((part) => part.startsWith(mark))
        .map((part) => part.slice(1).replaceAll(/§\w+/g, (key) => phrases.get(key) ?? key));
    const texts = { causes: marked(marks.causes), warnings: marked(marks.warnings), changes: marked(marks.changes) };
    outcomes.set(name, { code: Number(code), managers, ...texts });
  }
  return outcomes;
}
