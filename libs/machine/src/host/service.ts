// What keeps a machine's processes running: a service of systemd, or where there is none a process of its own that nobody
// starts again.
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { AppError, messageOf } from "@keelson/base";
import { askControl, type ClusterReport, sourceEnding } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { packagedFolder, packagedUnit, unitText } from "./systemd-unit.ts";

const endLimitMs = 10_000;
export const unitName = "keelson.service";
const unitFile = `/etc/systemd/system/${unitName}`;
const commandLine = fileURLToPath(new URL(`../../../../services/cli/src/main${sourceEnding}`, import.meta.url));
/** A copy beside the distribution's package, such as a checkout, is started by a unit of its own. */
const hasPackagedUnit = commandLine.startsWith(`${packagedFolder}/`) && existsSync(packagedUnit);

/** Only for the whole machine: below another root there is a test. */
export function hasSystemd({ root }: MachineFiles): boolean {
  return root === "/" && existsSync("/run/systemd/system");
}

/** Throws AppError `machine.service` when systemd refuses. */
export function startService(files: MachineFiles): void {
  if (hasSystemd(files)) {
    if (!hasPackagedUnit) writeFileSync(unitFile, unitText([process.execPath, commandLine]));
    systemctl("daemon-reload");
    systemctl("enable", "--now", unitName);
    return;
  }
  const { supervisorLog } = files.layout;
  mkdirSync(dirname(supervisorLog), { recursive: true, mode: 0o700 });
  const log = openSync(supervisorLog, "a", 0o600);
  spawn(process.execPath, [commandLine, "machine", "run", "--root", files.root], {
    detached: true,
    stdio: ["ignore", log, log],
  }).unref();
}

/** A stop in order, and a start; returns before everything is ready again. */
export async function restartService(files: MachineFiles): Promise<void> {
  if (hasSystemd(files)) return systemctl("restart", unitName);
  await stopService(files);
  startService(files);
}

export async function stopService(files: MachineFiles): Promise<void> {
  if (hasSystemd(files) && (hasPackagedUnit || existsSync(unitFile))) {
    systemctl("disable", "--now", unitName);
    if (!hasPackagedUnit) rmSync(unitFile);
    systemctl("daemon-reload");
    return;
  }
  const { controlSocket } = files.layout;
  try {
    await askControl(controlSocket, "POST", "/down");
  } catch (error) {
    if (!(error instanceof AppError && error.code === "control.not-running")) throw error;
    return;
  }
  // It goes with the process behind it; the next one would lose its own to a predecessor that is late.
  const deadline = performance.now() + endLimitMs;
  while (existsSync(controlSocket) && performance.now() < deadline) await sleep(50);
}

/** What does not come up on this machine, and why, as far as that is known; for the end of a message. */
export async function whatIsMissing({ layout }: MachineFiles): Promise<string> {
  try {
    const { processes } = (await askControl(layout.controlSocket, "GET", "/cluster")) as ClusterReport;
    const missing = processes.filter(({ ready }) => !ready);
    const texts = missing.map(
      ({ name, lastExit = "not answering", logFile }) => `${name} (${lastExit}; log ${logFile})`,
    );
    return texts.join("; ");
  } catch (error) {
    return `${messageOf(error)}; log ${layout.supervisorLog}`;
  }
}

function systemctl(...words: readonly string[]): void {
  const ran = spawnSync("systemctl", words, { encoding: "utf8" });
  if (ran.status === 0) return;
  throw new AppError("machine.service", `systemctl ${words.join(" ")}: ${ran.stderr.trim() || ran.error?.message}`);
}
