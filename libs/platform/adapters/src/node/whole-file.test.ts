// A file is replaced as a whole, is private, and is left alone if it would not change.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeWhole } from "./whole-file.ts";

test.each([true, false])("with sync: %s", (sync) => {
  const root = mkdtempSync(join(tmpdir(), "keelson-whole-file-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const path = join(root, "pki", "ca.key");
  writeWhole(path, "the first", { sync });
  const { ino, mode } = statSync(path);
  expect(mode & 0o777).toBe(0o600);
  writeWhole(path, "the first", { sync });
  expect(statSync(path).ino).toBe(ino);
  writeWhole(path, "second", { sync });
  expect(statSync(path).ino).not.toBe(ino);
  expect(readFileSync(path, "utf8")).toBe("second");
  expect(readdirSync(dirname(path))).toEqual(["ca.key"]);
});
