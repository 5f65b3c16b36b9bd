// A checkout of an earlier release, made from this repository's history.
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";

const repository = join(import.meta.dirname, "../..");

/** Creates `folder` with the files of `commit`, installs their dependencies, and returns it. */
export function checkOutRelease(commit: string, folder: string): string {
  mkdirSync(folder, { recursive: true });
  const archive = execFileSync("git", ["archive", commit], { cwd: repository, maxBuffer: 1 << 30 });
  execFileSync("tar", ["-x", "-C", folder], { input: archive });
  // Any command installs them.
  execFileSync(process.execPath, [join(folder, "deploy/bootstrap/keelson.cjs"), "--version"], {
    env: { ...process.env, ...plainEnvironment },
  });
  return folder;
}
