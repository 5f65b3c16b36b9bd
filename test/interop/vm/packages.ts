// The Debian packages that guests install: this checkout's, and that of the release which the upgrade starts from.
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { repository } from "../../static/docs/documents.ts";
import { plainEnvironment } from "../../runners/suite/bundled-programs.ts";
import { mustRun } from "./command.ts";

export const earlierRelease = "72ed7fc0";

/** Uncompressed, because an emulated guest unpacks slowly. */
export async function buildPackage(file: string, checkout = repository): Promise<void> {
  const environment = Object.entries(plainEnvironment).map(([name, value]) => `${name}=${value}`);
  const npmRunDeb = [process.execPath, join(checkout, "deploy/bootstrap/run.cjs"), "deb"];
  const flags = ["--compression=none", `--out=${join(file, "..")}`];
  const output = await mustRun("env", [...environment, "SOURCE_DATE_EPOCH=1700000000", ...npmRunDeb, ...flags]);
  renameSync(output.trim(), file);
}

export async function ensureEarlierPackage(file: string): Promise<void> {
  if (existsSync(file)) return;
  const checkout = `${file}.checkout`;
  mkdirSync(checkout, { recursive: true });
  try {
    const extract = 'git -C "$1" archive "$2" | tar -x -C "$3"';
    await mustRun("bash", ["-o", "pipefail", "-c", extract, "bash", repository, earlierRelease, checkout]);
    await buildPackage(file, checkout);
  } finally {
    rmSync(checkout, { recursive: true, force: true });
  }
}
