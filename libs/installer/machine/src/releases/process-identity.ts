// Recognises a process later on. Its ID alone does not: the kernel uses it again, above all after a reboot.
import { readFileSync } from "node:fs";
import { parseProcessStat } from "@keelson/base";
import { isAlive } from "@keelson/supervisor";

export type ProcessIdentity = { readonly pid: number; readonly started: string };

export function identityOf(pid: number): ProcessIdentity {
  return { pid, started: startOf(pid) };
}

export function isRunning({ pid, started }: ProcessIdentity): boolean {
  return isAlive(pid) && startOf(pid) === started;
}

/** Returns the ID of the boot and the start time within it. It is empty for a process that is gone. */
function startOf(pid: number): string {
  try {
    const { startTicks } = parseProcessStat(readFileSync(`/proc/${pid}/stat`, "utf8"));
    return `${readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()} ${startTicks}`;
  } catch {
    return "";
  }
}
