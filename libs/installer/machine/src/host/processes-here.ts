// The processes of this machine. Test machines that share a host also share its PID namespace, so a machine tells its own
// processes by their mount namespace.
import { readdirSync, readlinkSync } from "node:fs";
import { tryReadText } from "@keelson/adapters/node";

export function processesHere(): readonly number[] {
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && isHere(pid));
}

export function isHere(pid: number): boolean {
  return mountsOf(pid) === mountsOf("self");
}

/** Its command line; empty for a process that has exited. */
export function commandOf(pid: number): readonly string[] {
  return tryReadText(`/proc/${pid}/cmdline`)?.split("\0").slice(0, -1) ?? [];
}

function mountsOf(pid: number | "self"): string {
  try {
    return readlinkSync(`/proc/${pid}/ns/mnt`);
  } catch {
    return ""; // it has exited, or belongs to another user
  }
}
