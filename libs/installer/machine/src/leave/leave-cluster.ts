// `keelson leave` and `keelson reset` on a real machine. The decisions are in `@keelson/lifecycle`.
import { existsSync, rmSync } from "node:fs";
import { AppError, messageOf } from "@keelson/base";
import { leave, reset } from "@keelson/lifecycle";
import { defaultBackupDirectory } from "../backup/default-schedule.ts";
import type { MachineFiles } from "../files.ts";
import { entriesOf } from "../host/empty-folders.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { findSettings, type MachineSettings } from "../settings/machine-settings.ts";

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
    if (hasBackups(files) || [files.layout.data("store"), files.pki("ca.key")].some((path) => existsSync(path)))
      await beforeLastCopy("cluster");
    beforeLastCopy = () => Promise.resolve();
    rmSync(files.settings);
  }
  if (hasBackups(files) && !hasCluster(findSettings(files.settings))) {
    await beforeLastCopy("cluster");
    beforeLastCopy = () => Promise.resolve();
  }
  await reset(lifecyclePorts(files, { say, deletesData }), isForced, beforeLastCopy);
}

function hasBackups(files: MachineFiles): boolean {
  return entriesOf(defaultBackupDirectory(files)).length > 0;
}

/** Without one, no other machine is known to have what the backups have: they may have been brought here for a restore. */
function hasCluster(settings: MachineSettings | undefined): boolean {
  return (
    settings !== undefined && !(settings.operation?.kind === "restore" && settings.operation.previous === undefined)
  );
}
