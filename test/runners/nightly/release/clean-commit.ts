// Names the commit that a release check is about.
import { spawnSync } from "node:child_process";

/** The commit that a checkout holds. Undefined if it has uncommitted changes, or is no git checkout. */
export function cleanCommit(checkout: string): string | undefined {
  const git = (...words: readonly string[]) => spawnSync("git", words, { cwd: checkout, encoding: "utf8" });
  const status = git("status", "--porcelain");
  return status.status === 0 && status.stdout === "" ? git("rev-parse", "HEAD").stdout.trim() : undefined;
}
