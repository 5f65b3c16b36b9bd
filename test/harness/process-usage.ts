// What a running process uses, from /proc.
import { readFileSync } from "node:fs";
import { parseProcessStat } from "@keelson/base";

/** CPU seconds a process has used, user and system. */
export function cpuSeconds(pid: number): number {
  return parseProcessStat(readFileSync(`/proc/${pid}/stat`, "utf8")).cpuMs / 1_000;
}

/** The same of its main thread alone, which runs a Node.js program's JavaScript. */
export function mainThreadSeconds(pid: number): number {
  return parseProcessStat(readFileSync(`/proc/${pid}/task/${pid}/stat`, "utf8")).cpuMs / 1_000;
}

export function residentMb(pid: number): number {
  return megabytesIn(`/proc/${pid}/status`, "VmRSS");
}

/** Resident memory without mapped files, such as the database and the program. */
export function anonymousMb(pid: number): number {
  return megabytesIn(`/proc/${pid}/status`, "RssAnon");
}

/** The proportional set size, which counts a shared page once in a sum over processes. */
export function pssMb(pid: number): number {
  return megabytesIn(`/proc/${pid}/smaps_rollup`, "Pss");
}

function megabytesIn(file: string, field: string): number {
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(readFileSync(file, "utf8"))?.[1] ?? 0) / 1024;
}
