// Starts and stops a machine's agent: as a systemd service or, without systemd, as a detached process that is not
// restarted.
import { spawn, spawnSync } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { AppError, messageOf } from "@keelson/base";
import {
  accepts,
  askControl,
  type ClusterReport,
  logPlace,
  ownModulesFlag,
  type ProcessState,
  sourceEnding,
} from "@keelson/supervisor";
import type { MachineReport } from "../agent/describe-machine.ts";
import type { MachineFiles } from "../files.ts";
import { packagedFolder, packagedUnit, unitText } from "./systemd-unit.ts";

const endLimitMs = 10_000;
/** Generous, for a heavily loaded machine. */
const readyLimitMs = 180_000;
/** This many consecutive exits count as a crash loop. */
const restartsMax = 4;
const pollMs = 100;
export const unitName = "keelson.service";
const unitFile = `/etc/systemd/system/${unitName}`;
const commandLine = fileURLToPath(new URL(`../../../../services/cli/src/main${sourceEnding}`, import.meta.url));
/** An installation other than the distribution's package, such as a checkout, gets its own unit. */
const hasPackagedUnit = commandLine.startsWith(`${packagedFolder}/`) && existsSync(packagedUnit);

/** Only when the root is `/`: any other root belongs to a test. */
export function hasSystemd({ root }: MachineFiles): boolean {
  return root === "/" && existsSync("/run/systemd/system");
}

export function isServiceRunning({ layout }: MachineFiles): Promise<boolean> {
  return accepts({ path: layout.controlSocket });
}

/** Resolves when the agent answers; its processes may still be starting. Throws AppError `machine.service`. */
export async function startService(files: MachineFiles): Promise<void> {
  if (await isServiceRunning(files)) return;
  let hasExited = false;
  const { supervisorLog } = files.layout;
  if (hasSystemd(files)) {
    // After an upgrade, the path in the existing unit may be stale.
    if (hasPackagedUnit) rmSync(unitFile, { force: true });
    else writeFileSync(unitFile, unitText([process.execPath, commandLine]));
    systemctl("daemon-reload");
    systemctl("enable", "--now", "--no-block", unitName);
  } else {
    mkdirSync(dirname(supervisorLog), { recursive: true, mode: 0o700 });
    const log = openSync(supervisorLog, "a", 0o600);
    const words = [ownModulesFlag, commandLine, "machine", "run", "--root", files.root];
    spawn(process.execPath, words, { detached: true, stdio: ["ignore", log, log] })
      .once("exit", () => (hasExited = true))
      .unref();
    closeSync(log);
  }
  const deadline = performance.now() + readyLimitMs;
  while (!(await isServiceRunning(files))) {
    if (hasExited || performance.now() > deadline) {
      const log = hasSystemd(files) ? "journalctl -u keelson" : supervisorLog;
      throw new AppError("machine.service", `the service did not start: see ${log}`);
    }
    await sleep(pollMs);
  }
}

/** Containers keep running, and the next boot starts the service again. */
export async function stopService(files: MachineFiles): Promise<void> {
  if (hasUnit(files)) systemctl("stop", unitName);
  const { controlSocket } = files.layout;
  if (!(await isServiceRunning(files))) return;
  try {
    await askControl(controlSocket, "POST", "/down");
  } catch (error) {
    if (!(error instanceof AppError && error.code === "control.not-running")) throw error;
  }
  // The agent removes its socket last, and would remove that of a new agent started too early.
  const deadline = performance.now() + endLimitMs;
  while (existsSync(controlSocket) && performance.now() < deadline) await sleep(pollMs);
}

export function removeService(files: MachineFiles): void {
  if (!hasUnit(files)) return;
  systemctl("disable", unitName);
  rmSync(unitFile, { force: true });
  systemctl("daemon-reload");
}

function hasUnit(files: MachineFiles): boolean {
  return hasSystemd(files) && (hasPackagedUnit || existsSync(unitFile));
}

/** Throws AppError `machine.not-ready`: at once for a process that keeps exiting, else after a wait. */
export async function awaitProcesses({ layout }: MachineFiles): Promise<void> {
  const deadline = performance.now() + readyLimitMs;
  const states = (): Promise<readonly ProcessState[]> =>
    askControl(layout.controlSocket, "GET", "/processes") as Promise<readonly ProcessState[]>;
  const first = await states();
  const keepsExiting = ({ ready, restarts, lastExit }: ProcessState, i: number): boolean =>
    !ready && lastExit !== undefined && restarts - (first[i]?.restarts ?? 0) >= restartsMax;
  for (let now = first; now.length === 0 || now.some(({ ready }) => !ready); now = await states()) {
    const isHalted =
      now.every(({ stopped }) => stopped) &&
      ((await askControl(layout.controlSocket, "GET", "/cluster")) as MachineReport).isHalted;
    if (isHalted || now.some(keepsExiting) || performance.now() > deadline)
      throw new AppError("machine.not-ready", "this machine's processes did not become ready");
    await sleep(pollMs);
  }
}

/** The processes that are not ready, with the reasons where known, to append to a message. */
export async function whatIsMissing({ layout }: MachineFiles): Promise<string> {
  try {
    const { processes, warnings } = (await askControl(layout.controlSocket, "GET", "/cluster")) as ClusterReport;
    const missing = processes.filter(({ ready, stopped }) => !ready && !stopped);
    const exited = missing.filter(({ lastExit }) => lastExit !== undefined);
    // The others are probably waiting for those that exit.
    const texts = (exited.length > 0 ? exited : missing).map(
      (state) => `${state.name} (${state.lastExit ?? "not ready"}; ${logPlace(state)})`,
    );
    return [...texts, ...warnings].join("; ");
  } catch (error) {
    return `${messageOf(error)}; log ${layout.supervisorLog}`;
  }
}

function systemctl(...words: readonly string[]): void {
  const ran = spawnSync("systemctl", words, { encoding: "utf8" });
  if (ran.status === 0) return;
  throw new AppError("machine.service", `systemctl ${words.join(" ")}: ${ran.stderr.trim() || ran.error?.message}`);
}
