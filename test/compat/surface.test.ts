// Proves that the list of what the packages export counts arguments, and that losing one of its lines is noticed.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { exportsOf } from "./exports.ts";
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
