// Proves that a checkout counts as a commit only while it has no uncommitted changes.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { cleanCommit } from "./clean-commit.ts";

const checkout = mkdtempSync(join(tmpdir(), "keelson-checkout-"));
afterAll(() => rmSync(checkout, { recursive: true }));

test("a checkout with uncommitted changes has no commit", () => {
  const git = (...words: string[]) =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.com", ...words], { cwd: checkout });
  git("init", "--quiet");
  git("commit", "--quiet", "--allow-empty", "--no-gpg-sign", "--message=first");
  expect(cleanCommit(checkout)).toMatch(/^[0-9a-f]{40}$/);
  writeFileSync(join(checkout, "new.ts"), "");
  expect(cleanCommit(checkout)).toBeUndefined();
});
