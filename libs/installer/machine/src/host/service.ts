// Starts and stops a machine's agent: as a systemd service or, without systemd, as a detached process that is not
// restarted.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, messageOf } from "@keelson/base";
import {
  accepts,
  askControl,
  type ClusterReport,
  Deadline,
  logPlace,
  mainOf,
  ownModulesFlag,
  type ProcessState,
  startingPids,
} from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import type { Problem } from "../problem.ts";
import { ownRelease } from "../releases/selection.ts";
import { outputOf, systemctl } from "./host-programs.ts";
import { packagedFolder, packagedUnit, unitText } from "./systemd-unit.ts";

const endLimitMs = 10_000;
/** Without progress. A busy machine gets longer: see `Deadline`. */
const readyLimitMs = 180_000;
/** This many consecutive exits count as a crash loop. */
const restartsMax = 4;
const pollMs = 100;
const restartsPollMs = 2_000;

/** What the agent reports on its control socket. `isHalted`: it will start no process, and a warning says why. */
export type MachineReport = ClusterReport & { readonly isHalted: boolean; readonly problems: readonly Problem[] };
const unitName = "keelson.service";
const unitFile = `/etc/systemd/system/${unitName}`;
const commandLine = mainOf("cli");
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
  let agent: ChildProcess | undefined;
  const { supervisorLog } = files.layout;
  if (hasSystemd(files)) {
    // After an upgrade, the path in the existing unit may be stale.
    if (hasPackagedUnit) rmSync(unitFile, { force: true });
    else if (!(isFromRollout(files) && hasUnit(files)))
      writeFileSync(unitFile, unitText([process.execPath, commandLine]));
    await systemctl("daemon-reload");
    await systemctl("enable", "--now", "--no-block", unitName);
  } else {
    mkdirSync(dirname(supervisorLog), { recursive: true, mode: 0o700 });
    const log = openSync(supervisorLog, "a", 0o600);
    const words = [ownModulesFlag, commandLine, "machine", "run", "--root", files.root];
    agent = spawn(process.execPath, words, { detached: true, stdio: ["ignore", log, log] });
    agent.once("exit", () => (hasExited = true)).unref();
    closeSync(log);
  }
  const deadline = new Deadline(readyLimitMs);
  const keepsExiting = watchRestarts(files);
  while (!(await isServiceRunning(files))) {
    if (hasExited || (await keepsExiting()) || deadline.hasPassed()) {
      // Without its socket, nothing else could stop an agent that hangs.
      agent?.kill("SIGKILL");
      const log = hasSystemd(files) ? "journalctl -u keelson" : supervisorLog;
      throw new AppError("machine.service", `the service did not start: see ${log}`);
    }
    await sleep(pollMs);
  }
}

/** systemd starts an agent that exits again and again, and a rollback should not have to wait for the time limit. */
function watchRestarts(files: MachineFiles): () => Promise<boolean> {
  let first: number | undefined;
  let askAtMs = performance.now() + restartsPollMs;
  return async () => {
    if (!hasSystemd(files) || performance.now() < askAtMs) return false;
    const restarts = Number.parseInt(
      (await outputOf("systemctl", "show", "--property=NRestarts", "--value", unitName)) ?? "",
    );
    askAtMs = performance.now() + restartsPollMs;
    if (Number.isNaN(restarts)) return false;
    first ??= restarts;
    return restarts - first >= restartsMax;
  };
}

/** Containers keep running, and the next boot starts the service again. */
export async function stopService(files: MachineFiles): Promise<void> {
  if (hasUnit(files)) await systemctl("stop", unitName);
  const { controlSocket } = files.layout;
  if (!(await isServiceRunning(files))) return;
  try {
    await askControl(controlSocket, "POST", "/down");
  } catch (error) {
    if (!(error instanceof AppError && error.code === "control.not-running")) throw error;
  }
  // The agent removes its socket last, and would remove that of a new agent started too early.
  const deadline = new Deadline(endLimitMs);
  while (existsSync(controlSocket) && !deadline.hasPassed()) await sleep(pollMs);
}

export async function removeService(files: MachineFiles): Promise<void> {
  if (!hasUnit(files)) return;
  await systemctl("disable", unitName);
  await outputOf("systemctl", "reset-failed", unitName); // it fails for a unit that is not loaded
  rmSync(unitFile, { force: true });
  await systemctl("daemon-reload");
}

function hasUnit(files: MachineFiles): boolean {
  const usesPackagedUnit = hasPackagedUnit || (isFromRollout(files) && existsSync(packagedUnit));
  return hasSystemd(files) && (usesPackagedUnit || existsSync(unitFile));
}

/** Such a release leaves the unit as it is: the installed one has to start first, to fall back when a candidate has failed. */
function isFromRollout(files: MachineFiles): boolean {
  return ownRelease(files).digest !== undefined;
}

/** Throws AppError `control.*`. */
export function processStates({ layout }: MachineFiles): Promise<readonly ProcessState[]> {
  return askControl(layout.controlSocket, "GET", "/processes") as Promise<readonly ProcessState[]>;
}

/**
 * Those that `isAwaited` picks, or all. Waits as long as further ones become ready. Throws AppError `machine.service` for one that
 * keeps exiting, `machine.not-ready` when there is no progress.
 */
export async function awaitProcesses(
  files: MachineFiles,
  isAwaited: (state: ProcessState) => boolean = () => true,
): Promise<void> {
  const deadline = new Deadline(readyLimitMs);
  const restartsBefore = new Map<string, number>();
  const wereReady = new Set<string>();
  for (; ; await sleep(pollMs)) {
    const all = await statesIfAnswered(files, deadline);
    if (all === undefined) continue;
    const states = all.filter(isAwaited);
    for (const state of states) {
      const { name, ready, restarts, lastExit } = state;
      if (!restartsBefore.has(name)) restartsBefore.set(name, restarts);
      if (ready && !wereReady.has(name)) deadline.renew();
      if (ready) wereReady.add(name);
      else if (lastExit !== undefined && restarts - (restartsBefore.get(name) ?? 0) >= restartsMax)
        throw new AppError("machine.service", `${name} keeps exiting (${lastExit}; ${logPlace(state)})`);
    }
    // On a slow machine they may never all pass their probes at the same moment.
    if (
      all.length > 0 &&
      states.every(
        ({ name, alive, ready, restarts }) =>
          ready || (alive && wereReady.has(name) && restarts === restartsBefore.get(name)),
      )
    )
      return;
    const isHalted =
      all.every(({ stopped }) => stopped) &&
      ((await askControl(files.layout.controlSocket, "GET", "/cluster")) as MachineReport).isHalted;
    if (isHalted || deadline.hasPassed(startingPids(states)))
      throw new AppError("machine.not-ready", "this machine's processes did not become ready");
  }
}

/** Undefined while the agent is too busy to answer, or systemd starts it again. */
async function statesIfAnswered(files: MachineFiles, deadline: Deadline): Promise<readonly ProcessState[] | undefined> {
  try {
    return await processStates(files);
  } catch (error) {
    const mayReturn = error instanceof AppError && (error.code === "control.silent" || hasSystemd(files));
    if (!mayReturn || deadline.hasPassed()) throw error;
    return undefined;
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
