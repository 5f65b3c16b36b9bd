// Proves that a truncated database file of any length, or a file that is not a database, is rejected with a clear
// error.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { requireWholeFile } from "./whole-file.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-whole-"));
const archive = join(import.meta.dirname, "../../../../../test/compat/format-1/store.tar.gz");
execFileSync("tar", ["-xzf", archive, "-C", directory, "m1/data/data.mdb"]);
const whole = join(directory, "m1/data/data.mdb");
const path = join(directory, "data.mdb");

afterAll(() => rmSync(directory, { recursive: true }));

test("a whole file, an empty one and none are taken", () => {
  const taken = (at: string): void => expect(() => requireWholeFile(at)).not.toThrow();
  taken(directory);
  taken(join(directory, "m1/data"));
  writeFileSync(path, "");
  taken(directory);
});

test("a part of a file, and what is no database, are refused", () => {
  for (let length = statSync(whole).size - 4096; length > 0; length -= 5000) {
    copyFileSync(whole, path);
    truncateSync(path, length);
    expect(() => requireWholeFile(directory), `${length} bytes`).toThrow("only a part of it was copied");
  }
  writeFileSync(path, "no database".repeat(10_000));
  expect(() => requireWholeFile(directory)).toThrow(`${path} is damaged`);
});
