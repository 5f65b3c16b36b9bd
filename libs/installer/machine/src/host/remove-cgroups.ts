// Removes the cgroups of the pods, and kills what still runs in them: a container outlives its shim, and a process
// in the host's PID namespace outlives its container.
import { existsSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { Deadline } from "@keelson/supervisor";
import { entriesOf } from "./empty-folders.ts";
import { outputOf } from "./host-programs.ts";
import { kill } from "./shims.ts";

const mountPoint = "/sys/fs/cgroup";
const endLimitMs = 30_000;
const pollMs = 50;

/** `cgroupRoot`: as the kubelet's flag. Throws AppError `machine.command` when a process does not end. */
export async function removePodCgroups(cgroupRoot = "/"): Promise<void> {
  const hierarchies = existsSync(`${mountPoint}/cgroup.controllers`) ? [mountPoint] : entriesOf(mountPoint);
  const find = (): readonly string[] =>
    hierarchies
      .flatMap((one) => ["kubepods", "kubepods.slice"].map((name) => join(one, cgroupRoot, name)))
      .filter(existsSync);
  const hasSlice = find().some((path) => path.endsWith(".slice"));
  const deadline = new Deadline(endLimitMs);
  for (let left = find(); left.length > 0; left = find()) {
    if (deadline.hasPassed())
      throw new AppError("machine.command", `a process in ${left[0]} does not end: reboot, and run the command again`);
    for (const path of left) removeTree(path);
    await sleep(pollMs);
  }
  if (hasSlice) await outputOf("systemctl", "stop", "kubepods.slice");
}

function removeTree(cgroup: string): void {
  try {
    // One write kills the whole subtree, also a process that keeps forking. Linux has had it since 5.14.
    if (existsSync(join(cgroup, "cgroup.kill"))) writeFileSync(join(cgroup, "cgroup.kill"), "1");
    for (const entry of readdirSync(cgroup, { withFileTypes: true }))
      if (entry.isDirectory()) removeTree(join(cgroup, entry.name));
    // A process of another PID namespace is listed as 0.
    for (const pid of readFileSync(join(cgroup, "cgroup.procs"), "utf8").split("\n").map(Number))
      if (pid > 0) kill(pid);
    rmdirSync(cgroup);
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (!["EBUSY", "ENOENT", "ENODEV", "ENOTEMPTY"].includes(code)) throw error;
  }
}
