// `keelson upgrade` and `keelson reconfigure` on a real machine. The decisions are in `@keelson/lifecycle`.
import { productVersion } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { isEarlierVersion, type MachineSettings, reconfigure, upgrade } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { currentRelease, ownRelease } from "../releases/selection.ts";
import { requireNoJob } from "../rollout/job.ts";
import { removeUnusedReleases } from "../rollout/unpack-package.ts";

export type Say = (text: string) => void;

/**
 * Restarts this machine with the release that is installed, in place of one that a rollout has brought. Throws AppError
 * `machine.not-now` with the obstacle, or `rollout.downgrade`.
 */
export async function upgradeMachine(files: MachineFiles, say: Say, { allowsDowngrade = false } = {}): Promise<void> {
  requireNoJob(files);
  const [installed, current] = [ownRelease(files), currentRelease(files)];
  const replaces = installed.digest !== current.digest;
  if (replaces && isEarlierVersion(installed.version, current.version) && !allowsDowngrade) {
    const text = `this machine has ${current.version} from keelson upgrade --all, and only ${installed.version} is installed`;
    throw new AppError("rollout.downgrade", `${text}: install the new release, or go back with --allow-downgrade`);
  }
  await upgrade(lifecyclePorts(files, { say }), replaces ? installed : undefined);
  if (replaces) await removeUnusedReleases(files);
  say(`this machine runs version ${productVersion}; go on with the next one`);
}

export type Reconfiguration = {
  readonly change: (settings: MachineSettings) => MachineSettings;
  /** Names of preflight checks whose errors do not count. */
  readonly ignored: readonly string[];
};

export async function reconfigureMachine(
  files: MachineFiles,
  { change, ignored }: Reconfiguration,
  say: Say,
): Promise<void> {
  requireNoJob(files);
  await reconfigure(lifecyclePorts(files, { say, ignored }), change);
}
