// Finds and kills the processes of a node: those in its mount namespace (runtime, kubelet, container shims) and those
// in its cgroup (the containers). Neither needs a recorded list of processes.
import { existsSync, readdirSync, rmdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { tryReadText } from "@keelson/adapters/node";

/** Between SIGTERM and SIGKILL, for containers whose kubelet has not stopped them: the default of a pod. */
const graceMs = 30_000;
const killLimitMs = 5_000;
const cgroupMounts = "/sys/fs/cgroup";

export type NodeHandles = {
  /** File that holds the node's mount namespace. */
  readonly mountHandle: string;
  readonly cgroupRoot: string;
};

/** With `force`, containers get SIGTERM and a grace period first, which that signal ends. Without it, SIGKILL only. */
export async function endProcesses(traces: NodeHandles, force: AbortSignal | undefined): Promise<void> {
  const mounts = inodeOf(traces.mountHandle);
  const find = (): readonly number[] => processesOf(traces.cgroupRoot, mounts);
  if (find().length === 0) return;
  // First the runtime and the kubelet, which would restart containers.
  signal(
    find().filter((pid) => inodeOf(`/proc/${pid}/ns/mnt`) === mounts),
    "SIGKILL",
  );
  if (force?.aborted === false) {
    signal(find(), "SIGTERM");
    const graceEnds = Date.now() + graceMs;
    while (find().length > 0 && Date.now() < graceEnds && !force.aborted) await sleep(50);
  }
  const deadline = Date.now() + killLimitMs;
  for (let left = find(); left.length > 0 && Date.now() < deadline; left = find()) {
    signal(left, "SIGKILL");
    await sleep(20);
  }
}

/** Sends the signal to each of the node's processes. */
export function signalProcesses({ cgroupRoot, mountHandle }: NodeHandles, name: NodeJS.Signals): void {
  signal(processesOf(cgroupRoot, inodeOf(mountHandle)), name);
}

function processesOf(cgroupRoot: string, mounts: number | undefined): readonly number[] {
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && pid !== process.pid)
    .filter(
      (pid) =>
        (tryReadText(`/proc/${pid}/cgroup`) ?? "").includes(`:${cgroupRoot}/`) ||
        (mounts !== undefined && inodeOf(`/proc/${pid}/ns/mnt`) === mounts),
    );
}

/** Removes the node's cgroups, deepest first, in every hierarchy. */
export function removeCgroups(cgroupRoot: string): void {
  const remove = (directory: string): void => {
    if (!existsSync(directory)) return;
    for (const entry of readdirSync(directory, { withFileTypes: true }))
      if (entry.isDirectory()) remove(join(directory, entry.name));
    try {
      rmdirSync(directory);
    } catch {
      // A process in it is still exiting: the next start of the node removes it.
    }
  };
  if (!existsSync(cgroupMounts)) return;
  for (const hierarchy of ["", ...readdirSync(cgroupMounts)]) remove(join(cgroupMounts, hierarchy, cgroupRoot));
}

function signal(pids: readonly number[], name: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, name);
    } catch {
      // it has already exited
    }
  }
}

function inodeOf(path: string): number | undefined {
  try {
    return statSync(path).ino;
  } catch {
    return undefined; // there is no such process or namespace any more
  }
}
