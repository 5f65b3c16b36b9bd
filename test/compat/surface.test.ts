// Proves that the list of interfaces has arguments and types, and that losing one of its lines is noticed.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { exportsOf } from "./exports.ts";
import { linesOfSchema } from "./mcp-tools.ts";
import { shapesOf } from "./shapes.ts";
import { missing } from "./surface.ts";

test("functions are listed with the arguments they need and take, also through re-exports", () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-exports-"));
  writeFileSync(
    join(folder, "a.ts"),
    `export function plain<T extends { a: 1 }>(a: T, { b }: { b?: (x: number) => void }): void {}
export async function loose(a: Map<string, number>, b?: string, c = "(", ...rest: string[]): Promise<void> {}
export class Empty {}
export class Thing {
  constructor(/** Two, or more. */ a: number) {}
  async take<T>(a: T, b = 1): Promise<void> {
    call(a);
  }
  #hidden(): void {}
}
export const limit = 3;
export type Shape = string;
`,
  );
  const other = join(folder, "node_modules/@keelson/other");
  mkdirSync(other, { recursive: true });
  writeFileSync(join(other, "package.json"), `{ "exports": "./mod.ts" }`);
  writeFileSync(join(other, "mod.ts"), `export function moved(a: string): void {}\n`);
  writeFileSync(
    join(folder, "mod.ts"),
    `export { plain as renamed, loose, Empty, Thing as Box, type Shape } from "./a.ts";
export { moved as stays } from "@keelson/other";
export { gone } from "another";
`,
  );
  expect(exportsOf(join(folder, "mod.ts"))).toEqual([
    "function renamed 2..2",
    "function loose 1..",
    "class Empty",
    "class Box",
    "function Box.constructor 1..1",
    "function Box.take 1..2",
    "function stays 1..1",
  ]);
  rmSync(folder, { recursive: true });
});

test("what is gone, or asks for more, is missing; what takes more is not", () => {
  const then = ["flag store --name", "export a function f 1..2", "export a function C.g 0..0"];
  expect(missing(then, ["flag store --name", "export a function f 1..3", "export a function C.g 0.."])).toEqual([]);
  expect(missing(then, ["export a function f 2..2", "export a function C.g 1..1"])).toEqual(then);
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
