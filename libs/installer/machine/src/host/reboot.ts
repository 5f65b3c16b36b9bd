// Reboots this machine for `keelson reboot --all`, or runs the operator's command in place of that, and remembers which rollout it
// has served. The process that does so usually ends with the machine, so a boot has to count as its success.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { tryReadText } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import type { MachineFiles } from "../files.ts";
import { readState, releasesFolder } from "../releases/selection.ts";
import { hostPrograms, outputOf } from "./host-programs.ts";
import { isHostItself } from "./owns-host.ts";
import { hasSystemd } from "./service.ts";

/** Longer than the service may take to stop. */
const shutdownLimitMs = 15 * 60_000;
/** With the wait for a shutdown, this is less than the coordinator waits for a job. */
const commandLimitMs = 55 * 60_000;

/** `id`: of the rollout. `hasSucceeded`: the command has ended well, and the machine stays up. */
type RebootRecord = { readonly id: string; readonly hasSucceeded: boolean };

const recordFile = (files: MachineFiles): string => join(releasesFolder(files), "reboot.json");

/** It is in /run, so a boot removes it, also a soft reboot, which keeps the kernel's boot ID. */
export function bootMarker({ runtime }: MachineFiles): string {
  return join(dirname(runtime), "rollout");
}

/** Where /run is an ordinary directory, the marker's text shows the boot. */
function markerText(id: string): string {
  return `${id} ${tryReadText("/proc/sys/kernel/random/boot_id") ?? ""}`;
}

/** The ID of the last rollout for which this machine has rebooted, or has run its command. */
export function rebootedFor(files: MachineFiles): string | undefined {
  const record = readState<RebootRecord>(recordFile(files));
  if (record === undefined) return undefined;
  return record.hasSucceeded || tryReadText(bootMarker(files)) !== markerText(record.id) ? record.id : undefined;
}

/** A machine that shares its host must never reboot that. Throws AppError `machine.not-now`. */
export function requireRebootable(files: MachineFiles): void {
  if (!runsUnderSystemd(files))
    throw new AppError("machine.not-now", "it is no host with systemd: say with --command how to reboot it");
}

function runsUnderSystemd(files: MachineFiles): boolean {
  return hasSystemd(files) && isHostItself(files);
}

/**
 * Resolves only if `command` has succeeded and no shutdown follows. While one is under way or scheduled this waits, so that the
 * caller keeps the cluster lock until the machine is down. Throws AppError `machine.command`, `machine.service` or `program.*`.
 */
export async function reboot(files: MachineFiles, id: string, command: string | undefined): Promise<void> {
  if (command === undefined) requireRebootable(files);
  const record = (hasSucceeded: boolean): void =>
    writeWhole(recordFile(files), `${JSON.stringify({ id, hasSucceeded } satisfies RebootRecord)}\n`);
  writeWhole(bootMarker(files), markerText(id));
  record(false);
  try {
    const failure = await runCommand(command ?? "systemctl reboot");
    // The shutdown may be what has ended the command.
    if ((command === undefined && failure === undefined) || (await isShuttingDown(files))) await awaitShutdown();
    if (failure !== undefined)
      throw new AppError("machine.command", `the command ${failure}; its output is in ${files.layout.log("apply")}`);
    record(true);
  } catch (error) {
    // A later boot is not this command's.
    rmSync(recordFile(files), { force: true });
    throw error;
  }
}

/** Returns how it failed, if it did. */
async function runCommand(command: string): Promise<string | undefined> {
  const child = spawn("/bin/sh", ["-c", command], { stdio: ["ignore", "inherit", "inherit"], detached: true });
  // The signal goes to its process group, so that no part of it goes on unwatched.
  const limit = setTimeout(() => child.pid !== undefined && process.kill(-child.pid, "SIGKILL"), commandLimitMs);
  await once(child, "exit").finally(() => clearTimeout(limit));
  if (child.exitCode === 0) return undefined;
  return child.exitCode === null ? `was ended by ${child.signalCode}` : `exited with ${child.exitCode}`;
}

async function isShuttingDown(files: MachineFiles): Promise<boolean> {
  if (!runsUnderSystemd(files)) return false;
  if (existsSync("/run/systemd/shutdown/scheduled")) return true;
  // While a program delays the shutdown with an inhibitor lock, only logind knows of it.
  const logind = ["org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager"];
  if ((await outputOf("busctl", "get-property", ...logind, "PreparingForShutdown"))?.trim() === "b true") return true;
  // It exits with an error in every state but "running", and prints nothing once systemd no longer answers.
  const { stdout } = await hostPrograms.run("systemctl", ["is-system-running"]);
  return ["stopping", ""].includes(stdout.trim());
}

async function awaitShutdown(): Promise<never> {
  await sleep(shutdownLimitMs);
  throw new AppError(
    "machine.service",
    `the machine is still up ${shutdownLimitMs / 60_000} minutes after its reboot was requested`,
  );
}
