// Kills the containers of a machine's own runtime and unmounts their mounts, since containers outlive the runtime.
import { readFileSync } from "node:fs";
import { spawnSync } from "node:child_process";
import { stopLeftRuntime } from "../agent/own-runtime.ts";
import type { MachineFiles } from "../files.ts";
import { killShims } from "./shims.ts";

export async function removeContainers(files: MachineFiles): Promise<void> {
  await stopLeftRuntime(files);
  await killShims(files.runtime);
  const below = [files.runtime, files.kubelet, files.layout.dataDir];
  const mounts = readFileSync("/proc/self/mounts", "utf8")
    .split("\n")
    .map((line) => (line.split(" ")[1] ?? "").replaceAll("\\040", " "))
    .filter((path) => below.some((folder) => path.startsWith(`${folder}/`)));
  // The innermost first.
  for (const path of mounts.toReversed()) spawnSync("umount", ["--lazy", path]);
}
