// Proves with git itself that our directories are ignored, and that the user's are not touched.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { makeIgnoredDirectory } from "./ignored-directory.ts";

let checkout = "";

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "keelson-ignored-"));
  execFileSync("git", ["init", "--quiet", checkout]);
});

afterEach(() => rmSync(checkout, { recursive: true, force: true }));

function write(path: string, text = "text"): void {
  mkdirSync(dirname(join(checkout, path)), { recursive: true });
  writeFileSync(join(checkout, path), text);
}

function filesToAdd(): readonly string[] {
  const listed = execFileSync("git", ["ls-files", "--others", "--exclude-standard"], { cwd: checkout });
  return listed.toString().split("\n").filter(Boolean);
}

test("a new directory is ignored with all that is put into it, but its parent is not", () => {
  expect(makeIgnoredDirectory(join(checkout, "parent/ours"))).toBe(true);
  write("parent/ours/pki/admin.key");
  write("parent/notes");
  expect(filesToAdd()).toEqual(["parent/notes"]);
  expect(makeIgnoredDirectory(join(checkout, "parent/ours"))).toBe(true);
});

test("an existing directory is ignored only if all its entries are ours", () => {
  for (const path of ["earlier/pki/admin.key", "mixed/pki/admin.key", "mixed/notes"]) write(path);
  const results = ["earlier", "mixed"].map((name) => makeIgnoredDirectory(join(checkout, name), { ownNames: ["pki"] }));
  expect(results).toEqual([true, false]);
  expect(filesToAdd()).toEqual(["mixed/notes", "mixed/pki/admin.key"]);
});

test("an empty directory is the user's, unless the caller takes it over", () => {
  mkdirSync(join(checkout, "empty"));
  expect(makeIgnoredDirectory(join(checkout, "empty"))).toBe(false);
  expect(makeIgnoredDirectory(join(checkout, "empty"), { ownNames: [] })).toBe(true);
});

test("the user's .gitignore stays, and one that a crash left empty is written again", () => {
  write("theirs/.gitignore", "*.log\n");
  write("crashed/.gitignore", "");
  expect(makeIgnoredDirectory(join(checkout, "theirs"), { ownNames: [] })).toBe(false);
  expect(readFileSync(join(checkout, "theirs/.gitignore"), "utf8")).toBe("*.log\n");
  expect(makeIgnoredDirectory(join(checkout, "crashed"), { ownNames: [] })).toBe(true);
  expect(filesToAdd()).toEqual(["theirs/.gitignore"]);
});
