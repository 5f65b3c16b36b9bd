// Recognises a process later on. Its ID alone does not: the kernel uses it again, above all after a reboot.
import { readFileSync } from "node:fs";
import { isAlive } from "@keelson/supervisor";

export type ProcessIdentity = { readonly pid: number; readonly started: string };

export function identityOf(pid: number): ProcessIdentity {
  return { pid, started: startOf(pid) };
}

export function isRunning({ pid, started }: ProcessIdentity): boolean {
  return isAlive(pid) && startOf(pid) === started;
}

/** The boot, and the start time within it: field 22 in proc_pid_stat(5). Empty for a process that is gone. */
function startOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const ticks = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
    return `${readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()} ${ticks}`;
  } catch {
    return "";
  }
}
