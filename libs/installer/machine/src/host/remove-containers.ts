// Kills the containers of a machine's own runtime and unmounts their mounts, since containers outlive the runtime.
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { join, relative } from "node:path";
import { spawnSync } from "node:child_process";
import { AppError } from "@keelson/base";
import type { MachineFiles } from "../files.ts";
import { stopLeftRuntime } from "./own-runtime.ts";
import { killShims } from "./shims.ts";
import { volumesFolder } from "./volume-data.ts";

/** Throws AppError `machine.command` if a volume stays mounted, since deleting the kubelet's directory would delete its data. */
export async function removeContainers(files: MachineFiles): Promise<void> {
  await stopLeftRuntime(files);
  await killShims(files.runtime);
  for (const folder of [files.runtime, files.layout.dataDir]) detach(mountsIn(folder));
  // A disk that the user has mounted for the volumes stays mounted, as their data stays.
  unmountAll(files.kubelet, volumesFolder(files));
}

/** Unmounts everything below `folder`, except at and below `kept`. Throws AppError `machine.command` if a mount stays. */
export function unmountAll(folder: string, kept?: string): void {
  const isKept = (path: string): boolean =>
    kept !== undefined && `${path}/`.startsWith(`${join(realpathSync(folder), relative(folder, kept))}/`);
  const mounts = (): readonly string[] => mountsIn(folder).filter((path) => !isKept(path));
  detach(mounts());
  const [left] = mounts();
  if (left !== undefined) throw new AppError("machine.command", `cannot unmount ${left}`);
}

function detach(mounts: readonly string[]): void {
  for (const path of mounts) spawnSync("umount", ["--lazy", "--no-canonicalize", "--internal-only", path]);
}

/** Innermost first. The folder may be a symlink, and may be a mount point itself. */
function mountsIn(folder: string): readonly string[] {
  if (!existsSync(folder)) return [];
  const real = realpathSync(folder);
  const unescaped = (_: string, octal: string): string => String.fromCharCode(Number.parseInt(octal, 8));
  return readFileSync("/proc/self/mounts", "utf8")
    .split("\n")
    .map((line) => (line.split(" ")[1] ?? "").replace(/\\([0-7]{3})/g, unescaped))
    .filter((path) => path.startsWith(`${real}/`))
    .toReversed();
}
