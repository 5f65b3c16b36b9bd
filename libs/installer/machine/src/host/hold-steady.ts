// Being ready once proves little: a bad release may crash a moment later.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { logPlace } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { awaitProcesses, processStates } from "./service.ts";

/**
 * Throws AppError `machine.service` if a process exits within `ms`, `machine.not-ready` if one is no longer ready, `control.*` if
 * the agent is gone. `except`: names of processes.
 */
export async function holdSteady(files: MachineFiles, ms: number, except: readonly string[] = []): Promise<void> {
  const before = await processStates(files);
  await sleep(ms);
  for (const state of await processStates(files)) {
    const pid = before.find(({ name }) => name === state.name)?.pid;
    if (pid === undefined || pid === state.pid || state.stopped || except.includes(state.name)) continue;
    const why = `${state.lastExit ?? "with the agent"}; ${logPlace(state)}`;
    throw new AppError("machine.service", `${state.name} exited soon after it was ready (${why})`);
  }
  await awaitProcesses(files, ({ name }) => !except.includes(name));
}
