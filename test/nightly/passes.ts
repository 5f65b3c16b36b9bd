// Keeps the commit on which each nightly tier last passed, so that an interrupted run can be resumed.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";

export type Pass = { readonly commit: string; readonly date: string; readonly seconds: number };

/** By the name of the tier. */
export type Passes = Readonly<Record<string, Pass>>;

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
