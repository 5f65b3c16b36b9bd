// `keelson leave` and `keelson reset` on a real machine. The decisions are in `@keelson/lifecycle`.
import { existsSync, rmSync } from "node:fs";
import { AppError, messageOf } from "@keelson/base";
import { leave, reset } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { findSettings } from "../settings/machine-settings.ts";

export type Say = (text: string) => void;

/** Takes this machine, or another one by its name, out of the store and the API. */
export function leaveCluster(files: MachineFiles, say: Say, name?: string): Promise<void> {
  return leave(lifecyclePorts(files, { say }), name?.toLowerCase());
}

export type ResetOptions = {
  /** Resets the machine also when the cluster cannot be told. */
  readonly isForced?: boolean;
  /** Erases the data of volumes too. */
  readonly deletesData?: boolean;
  /** Is called before any change if the machine may hold a last copy. It throws to stop the reset. */
  readonly beforeLastCopy: Parameters<typeof reset>[2];
};

/** Leaves, and removes everything that `init` or `join` brought. */
export async function resetMachine(files: MachineFiles, say: Say, options: ResetOptions): Promise<void> {
  const { isForced = false, deletesData = false } = options;
  let { beforeLastCopy } = options;
  try {
    findSettings(files.settings);
  } catch (error) {
    // Without them it is unknown whether the cluster needs this machine.
    if (!isForced)
      throw new AppError(
        "machine.bad-settings",
        `${messageOf(error)}; --force resets this machine regardless, and erases any copy of the store on it`,
      );
    if ([files.layout.data("store"), files.pki("ca.key")].some((path) => existsSync(path)))
      await beforeLastCopy("cluster");
    beforeLastCopy = () => Promise.resolve();
    rmSync(files.settings);
  }
  await reset(lifecyclePorts(files, { say, deletesData }), isForced, beforeLastCopy);
}
