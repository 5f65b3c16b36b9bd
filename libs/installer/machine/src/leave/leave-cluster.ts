// `keelson leave` and `keelson reset` on a real machine. The decisions are in `@keelson/lifecycle`.
import { rmSync } from "node:fs";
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

/**
 * Leaves, and removes everything that `init` or `join` brought. With `isForced` it does so also when the cluster cannot be
 * told. The data of volumes stays, unless `deletesData` is set.
 */
export async function resetMachine(
  files: MachineFiles,
  say: Say,
  isForced = false,
  { deletesData = false }: { readonly deletesData?: boolean } = {},
): Promise<void> {
  try {
    findSettings(files.settings);
  } catch (error) {
    // Without them it is unknown whether the cluster needs this machine.
    if (!isForced)
      throw new AppError(
        "machine.bad-settings",
        `${messageOf(error)}; --force resets this machine regardless, and erases any copy of the store on it`,
      );
    rmSync(files.settings);
  }
  await reset(lifecyclePorts(files, { say, deletesData }), isForced);
}
