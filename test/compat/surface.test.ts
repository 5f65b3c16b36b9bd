// Proves that the list of interfaces has types, and that losing one of its lines is noticed.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { linesOfSchema } from "./mcp-tools.ts";
import { shapesOf } from "./shapes.ts";
import { missing } from "./surface.ts";

test("a line that is gone is missing", () => {
  expect(missing(["flag store --name", "flag store --gone"], ["flag store --name"])).toEqual(["flag store --gone"]);
});

test("a change of a type loses a line if it can break a user's program", { timeout: 60_000 }, () => {
  const original = `type Options = { key: string; mode?: "a" | "b" };
type Result = { items: readonly { size: number; next?: Result }[]; note?: string };
export declare function get(options: Options): Promise<Result>;
declare const result: Result;
JSON.stringify(result);`;
  const edits: readonly (readonly [from: string, to: string, lost: readonly string[]])[] = [
    ["Result", "Renamed", []],
    ["key: string", "key?: string | number; more?: boolean", []],
    ["note?: string", "note: string; more: number", []],
    [' | "b"', "", ['type get(0).mode takes "b"']],
    ["key: string", "key: string; more: boolean", ["type get(0) requires {key}"]],
    ["options: Options", "options: Options, more: number", ["type get requires {0}"]],
    ["note?: string", "note?: number", ["type get()<0>.note may be string", "json $.note may be string"]],
    ["size:", "size?:", ["type get()<0>.items[].size is number", "json $.items[].size is number"]],
  ];
  const folder = mkdtempSync(join(tmpdir(), "keelson-types-"));
  const texts = [original, ...edits.map(([from, to]) => original.replaceAll(from, to))];
  for (const [index, text] of texts.entries()) writeFileSync(join(folder, `${index}.mts`), text);
  const files = Object.fromEntries(texts.map((_, index) => [`v${index}`, `${index}.mts`]));
  const lines = shapesOf(folder, { libraries: files, commands: files });
  rmSync(folder, { recursive: true });
  const version = (index: number): readonly string[] =>
    lines.filter((line) => line.includes(` v${index} `)).map((line) => line.replace(` v${index}`, ""));
  expect(edits.map((_, index) => missing(version(0), version(index + 1)))).toEqual(edits.map(([, , lost]) => lost));
});

test("a symbol key is recorded without the compiler's number for it", { timeout: 60_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-types-"));
  writeFileSync(join(folder, "use.mts"), "export declare function use(one: { [Symbol.toStringTag]: string }): void;");
  const lines = shapesOf(folder, { libraries: { use: "use.mts" }, commands: {} });
  rmSync(folder, { recursive: true });
  expect(lines).toEqual(
    expect.arrayContaining(["type use use(0) requires {@toStringTag}", "type use use(0).@toStringTag takes string"]),
  );
});

test("a tool may gain an optional argument, and no required one", () => {
  const then = linesOfSchema({ properties: { a: { type: "string" } } }, "mcp why");
  const properties = { a: { type: "string" }, b: { type: "integer" } };
  expect(missing(then, linesOfSchema({ properties }, "mcp why"))).toEqual([]);
  expect(missing(then, linesOfSchema({ properties, required: ["b"] }, "mcp why"))).toEqual(["mcp why requires {}"]);
});
