// `keelson upgrade` and `keelson reconfigure` on a real machine. The decisions are in `@keelson/lifecycle`.
import { productVersion } from "@keelson/adapters/node";
import { type MachineSettings, reconfigure, upgrade } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";

export type Say = (text: string) => void;

/** Restarts this machine with the release that is installed. Throws AppError `machine.not-now` with the obstacle. */
export async function upgradeMachine(files: MachineFiles, say: Say): Promise<void> {
  await upgrade(lifecyclePorts(files, { say }));
  say(`this machine runs version ${productVersion}; go on with the next one`);
}

export type Reconfiguration = {
  readonly change: (settings: MachineSettings) => MachineSettings;
  /** Names of preflight checks whose errors do not count. */
  readonly ignored: readonly string[];
};

export function reconfigureMachine(files: MachineFiles, { change, ignored }: Reconfiguration, say: Say): Promise<void> {
  return reconfigure(lifecyclePorts(files, { say, ignored }), change);
}
