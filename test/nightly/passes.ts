// Keeps the commit on which each nightly tier last passed, so that an interrupted run can be resumed, and the verdict of each
// last run, by which the release check decides what to run again.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { Verdict } from "./run-tier.ts";

export type Pass = { readonly commit: string; readonly date: string; readonly seconds: number };

/** By the name of the tier. */
export type Passes = Readonly<Record<string, Pass>>;

/** By the name of the tier, or of its seeded part in a release check. */
export type LastRuns = Readonly<Record<string, { readonly commit: string; readonly verdict: Verdict }>>;

export function readPasses(file: string): Passes {
  return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Passes) : {};
}

/** `pass` is undefined after a failure, which takes back an earlier pass on the same commit. */
export function recordOutcome(
  file: string,
  tier: string,
  commit: string,
  pass: Omit<Pass, "commit"> | undefined,
): void {
  const passes = { ...readPasses(file) };
  if (pass !== undefined) passes[tier] = { commit, ...pass };
  else if (passes[tier]?.commit === commit) delete passes[tier];
  mkdirSync(dirname(file), { recursive: true });
  writeWhole(file, `${JSON.stringify(passes, undefined, 2)}\n`);
}

/** The commit that a checkout holds. Undefined if it has uncommitted changes, or is no git checkout. */
export function cleanCommit(checkout: string): string | undefined {
  const git = (...words: readonly string[]) => spawnSync("git", words, { cwd: checkout, encoding: "utf8" });
  const status = git("status", "--porcelain");
  return status.status === 0 && status.stdout === "" ? git("rev-parse", "HEAD").stdout.trim() : undefined;
}

export function readLastRuns(file: string): LastRuns {
  return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as LastRuns) : {};
}

export function recordLastRun(file: string, name: string, run: LastRuns[string]): void {
  mkdirSync(dirname(file), { recursive: true });
  writeWhole(file, `${JSON.stringify({ ...readLastRuns(file), [name]: run }, undefined, 2)}\n`);
}

/** Undefined if the checkout has no such commit. */
export function resolveCommit(checkout: string, revision: string): string | undefined {
  const words = ["rev-parse", "--verify", "--end-of-options", `${revision}^{commit}`];
  const { status, stdout } = spawnSync("git", words, { cwd: checkout, encoding: "utf8" });
  return status === 0 ? stdout.trim() : undefined;
}

/** Also true if git cannot tell, because it no longer has the commit. */
export function hasChanged(checkout: string, since: string, pathspecs: readonly string[]): boolean {
  return spawnSync("git", ["diff", "--quiet", since, "--", ...pathspecs], { cwd: checkout }).status !== 0;
}
