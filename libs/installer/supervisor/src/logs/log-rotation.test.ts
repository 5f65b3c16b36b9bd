// Proves that a full log is rotated while its process keeps writing, that no line is lost or duplicated, and that old
// files are deleted.
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, statSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { olderFiles, rotateFull } from "./log-rotation.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-logs-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("a full log is rotated while its writer keeps it open, and only a few old files are kept", () => {
  const log = join(folder, "store-1.log");
  const bytesMax = 2_000;
  const output = openSync(log, "a");
  const linesOf = (count: number): readonly string[] => Array.from({ length: count }, (_, i) => `line ${i + 1}`);
  const write = (line: string): void => {
    writeSync(output, `${line}\n`);
    rotateFull(folder, bytesMax);
  };
  const read = (): readonly string[] =>
    [`${log}.3`, `${log}.2`, `${log}.1`, log]
      .filter((path) => statSync(path, { throwIfNoEntry: false }) !== undefined)
      .flatMap((path) => readFileSync(path, "utf8").split("\n").slice(0, -1));

  const first = linesOf(500);
  for (const line of first) write(line);
  expect(readdirSync(folder)).toEqual(["store-1.log", "store-1.log.1", "store-1.log.2"]);
  expect(read()).toEqual(first);

  for (const line of linesOf(1_500)) write(line);
  closeSync(output);
  expect(readdirSync(folder)).toHaveLength(1 + olderFiles);
  expect(statSync(log).size).toBeLessThanOrEqual(bytesMax);
  expect(read()).toEqual(linesOf(1_500).slice(-read().length));
});
