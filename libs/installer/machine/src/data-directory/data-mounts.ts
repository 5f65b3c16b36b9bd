// Tells a disk that is not mounted from one that was erased. Both leave an empty directory, but only the second is a case for
// repair: a member that is rebuilt under the mount point fills the root disk, and displaces the one whose data is intact. So the
// agent records on which mounts its data is, outside that data, and runs nothing while one of them is missing.
import { existsSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { writeWhole } from "@keelson/adapters/whole-file";
import { documentText } from "@keelson/base";
import { parseMountTable } from "@keelson/pods";
import type { MachineFiles } from "../files.ts";
import type { Problem } from "../problem.ts";

const pollMs = 1_000;

/** Has one mount point on each line. */
function dataMountsFile({ settings }: MachineFiles): string {
  return join(dirname(settings), "data-mounts");
}

/** Call it only while none of the recorded ones is missing. */
export function recordDataMounts(files: MachineFiles): void {
  const { layout } = files;
  const mounted = mountPoints();
  const folders = [layout.dataDir, layout.data("store"), layout.data("containerd")];
  const holders = new Set(folders.map((folder) => mountPointOf(folder, mounted)));
  // A mount that also holds the record cannot be missing while the record is read.
  holders.delete(mountPointOf(files.settings, mounted));
  holders.delete("/");
  if (holders.size === 0) rmSync(dataMountsFile(files), { force: true });
  else writeWhole(dataMountsFile(files), [...holders].map((path) => `${path}\n`).join(""));
}

/** Undefined while all disks are mounted. */
export function unmountedDiskProblem(files: MachineFiles): Problem | undefined {
  const file = dataMountsFile(files);
  if (!existsSync(file)) return undefined;
  const mounted = mountPoints();
  const recorded = (documentText(readFileSync(file)) ?? "").split(/\r?\n/);
  const missing = recorded.find((path) => path !== "" && !mounted.includes(path));
  if (missing === undefined) return undefined;
  return {
    check: "DataDirectory",
    message: `nothing is mounted at ${missing}, where this machine's data was`,
    remedy: `Mount that disk or an empty replacement, and the machine starts by itself. To do without the disk:\n    rm ${file}`,
  };
}

/** Waits without a limit, and says so. Rejects only when `signal` aborts. */
export async function awaitDataMounts(
  files: MachineFiles,
  say: (text: string) => void,
  signal?: AbortSignal,
): Promise<void> {
  let said: string | undefined;
  for (let problem = unmountedDiskProblem(files); problem !== undefined; problem = unmountedDiskProblem(files)) {
    if (problem.message !== said) say(`${problem.message}. ${problem.remedy}`);
    said = problem.message;
    await sleep(pollMs, undefined, { signal });
  }
}

/** Innermost last. There are none on a host other than Linux. */
function mountPoints(): readonly string[] {
  const table = "/proc/self/mountinfo";
  const entries = existsSync(table) ? parseMountTable(readFileSync(table, "utf8")) : [];
  return entries.map(({ target }) => target).toSorted((a, b) => a.length - b.length);
}

/** For a path that does not exist yet, the mount on which it would be created. */
function mountPointOf(path: string, mounted: readonly string[]): string {
  if (!existsSync(path)) return mountPointOf(dirname(path), mounted);
  const real = realpathSync(path);
  return mounted.findLast((target) => `${real}/`.startsWith(`${target}/`)) ?? "/";
}
