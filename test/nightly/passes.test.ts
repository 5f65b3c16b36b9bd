// Proves that a tier counts as passed only on the exact commit that it ran on, and until it fails there.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { cleanCommit, readPasses, recordOutcome } from "./passes.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-passes-"));
afterAll(() => rmSync(folder, { recursive: true }));

test("a failure keeps the pass of an earlier commit, and takes back that of the same one", () => {
  const file = join(folder, "nightly/passes.json");
  const pass = { date: "2030-01-01", seconds: 5 };
  recordOutcome(file, "chaos", "a", pass);
  recordOutcome(file, "soak", "b", pass);
  for (const tier of ["chaos", "soak"]) recordOutcome(file, tier, "b", undefined);
  expect(readPasses(file)).toEqual({ chaos: { commit: "a", ...pass } });
});

test("a checkout with uncommitted changes has no commit", () => {
  const checkout = mkdtempSync(join(folder, "checkout-"));
  const git = (...words: string[]) =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.com", ...words], { cwd: checkout });
  git("init", "--quiet");
  git("commit", "--quiet", "--allow-empty", "--no-gpg-sign", "--message=first");
  expect(cleanCommit(checkout)).toMatch(/^[0-9a-f]{40}$/);
  writeFileSync(join(checkout, "new.ts"), "");
  expect(cleanCommit(checkout)).toBeUndefined();
});
