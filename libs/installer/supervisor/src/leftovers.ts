// Processes that outlived their supervisor (it was killed), or whose supervisor can no longer be asked (its socket was
// deleted): found by the data directory in their environment, and stopped before anything is started again.
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { tryReadText } from "@keelson/adapters/node";
import { Deadline } from "./deadline.ts";
import { sourceEnding } from "./own-modules/bundles.ts";

/** Environment variable that marks every process of a cluster with its data directory. */
export const ownerVariable = "KEELSON_DATA_DIR";

const stopLimitMs = 6_000;
/** A supervisor stops its processes one stage after the other. */
const supervisorLimitMs = 20_000;

/**
 * Stops what is left of an earlier run; returns the names of what was found. `isHere`: false for processes of other machines that
 * this host simulates, which have the same directory.
 */
export async function stopLeftovers(
  processesFile: string,
  dataDir: string,
  isHere: (pid: number) => boolean = () => true,
): Promise<string[]> {
  const names = recordedNames(processesFile);
  const left = readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && isOurs(pid, dataDir) && isHere(pid));
  // A supervisor that is still running would restart them.
  await terminate([...new Set(left.map(parentOf))].filter(isSupervisor), isSupervisor, supervisorLimitMs);
  await terminate(left, (pid) => isOurs(pid, dataDir), stopLimitMs);
  return left.map((pid) => names.get(pid) ?? `process ${pid}`);
}

async function terminate(pids: readonly number[], isRunning: (pid: number) => boolean, limitMs: number): Promise<void> {
  const signal = (name: NodeJS.Signals): void => {
    for (const pid of pids) if (isRunning(pid)) process.kill(pid, name);
  };
  signal("SIGCONT");
  signal("SIGTERM");
  const deadline = new Deadline(limitMs);
  while (pids.some(isRunning)) {
    if (deadline.hasPassed(pids)) signal("SIGKILL");
    await sleep(50);
  }
}

/** By pid; nothing where the list is missing or cannot be read. */
function recordedNames(processesFile: string): ReadonlyMap<number, string> {
  try {
    const { processes } = JSON.parse(readFileSync(processesFile, "utf8")) as {
      readonly processes: readonly { readonly name: string; readonly pid?: number }[];
    };
    return new Map(processes.flatMap(({ name, pid }) => (pid === undefined ? [] : [[pid, name]])));
  } catch {
    return new Map(); // the names are only for messages
  }
}

/** True when `pid` runs and carries this data directory in its environment. */
function isOurs(pid: number, dataDir: string): boolean {
  return isAlive(pid) && textOf(pid, "environ").split("\0").includes(`${ownerVariable}=${dataDir}`);
}

function isSupervisor(pid: number): boolean {
  return (
    pid !== process.pid && isAlive(pid) && textOf(pid, "cmdline").includes(`/services/cli/src/main${sourceEnding}\0`)
  );
}

/** False also for a process that has ended and was not reaped yet. */
export function isAlive(pid: number): boolean {
  return /^\d+ \([^]*\) [^ZX]/.test(textOf(pid, "stat"));
}

function parentOf(pid: number): number {
  return Number(/^\d+ \([^]*\) \S (\d+)/.exec(textOf(pid, "stat"))?.[1] ?? 0);
}

/** Empty for a process that is gone, or is another user's. */
function textOf(pid: number, file: "stat" | "environ" | "cmdline"): string {
  return tryReadText(`/proc/${pid}/${file}`) ?? "";
}
