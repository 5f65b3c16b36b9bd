// The steps of a plan that change this machine's files and processes.
import { cpSync, rmSync } from "node:fs";
import { AppError, messageOf } from "@keelson/base";
import type { MachineSettings, MachineStep } from "@keelson/lifecycle";
import { stopLeftovers } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { holdSteady } from "../host/hold-steady.ts";
import { isHere } from "../host/processes-here.ts";
import { reboot } from "../host/reboot.ts";
import { awaitProcesses, startService, stopService } from "../host/service.ts";
import { saveRollbackPoint } from "../releases/rollback-point.ts";
import { selectRelease } from "../releases/selection.ts";
import { saveSettings } from "../settings/machine-settings.ts";
import { activateStagedStore, checkpointFolder, rollBack, stagedStore, wipe, writeCheckpoint } from "./checkpoint.ts";

export type MachineInputs = {
  readonly say: (text: string) => void;
  /** A reset also erases the data of volumes. */
  readonly deletesData?: boolean;
  readonly writeCredentials?: (settings: MachineSettings) => Promise<void>;
  readonly installFiles?: () => void;
  readonly putBackFiles?: () => void;
  /** Makes the directory of a store's only member from the backup. */
  readonly unpackBackup?: (directory: string, settings: MachineSettings) => Promise<void>;
};

const everything = { recursive: true, force: true } as const;

export async function performMachineStep(files: MachineFiles, inputs: MachineInputs, step: MachineStep): Promise<void> {
  try {
    await perform(files, inputs, step);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    if (step.kind === "disable") return;
    throw new AppError("disk.full", `the disk is full (${messageOf(error)}): free some space and try again`, {
      cause: error,
    });
  }
}

async function perform(files: MachineFiles, inputs: MachineInputs, step: MachineStep): Promise<void> {
  switch (step.kind) {
    case "save-settings":
    case "disable":
      return saveSettings(files.settings, step.settings);
    case "checkpoint":
      return writeCheckpoint(files, step.name);
    case "discard-checkpoint":
      return rmSync(checkpointFolder(files, step.name), everything);
    case "roll-back":
      return rollBack(files, step.operation, inputs.say);
    case "write-credentials":
      return inputs.writeCredentials?.(step.settings);
    case "install-files":
      return inputs.installFiles?.();
    case "put-back-files":
      return inputs.putBackFiles?.();
    case "stage-store":
      return stageStore(files, step.from === "backup" ? inputs.unpackBackup : undefined, step.settings);
    case "discard-staged-store":
      return rmSync(stagedStore(files), everything);
    case "activate-staged-store":
      return activateStagedStore(files, step.checkpoint);
    case "discard-store":
      return rmSync(files.layout.data("store"), everything);
    case "start":
      return startService(files);
    case "stop":
      return stop(files);
    case "restart":
      await stop(files);
      return startService(files);
    case "await-processes":
      return awaitProcesses(files, ({ name }) => step.except?.includes(name) !== true);
    case "hold-steady":
      return holdSteady(files, step.ms, step.except);
    case "select-release":
      return selectRelease(files, step.current, step.candidate);
    case "save-rollback-point":
      return saveRollbackPoint(files, step.point);
    case "reboot":
      return reboot(files, step.id, step.command);
    case "wipe":
      return wipe(files, inputs.say, inputs.deletesData);
  }
}

async function stop(files: MachineFiles): Promise<void> {
  await stopService(files);
  await stopLeftovers(files.layout.processesFile, files.layout.dataDir, isHere);
}

/** Without `unpack`, a copy of the machine's own store. */
async function stageStore(
  files: MachineFiles,
  unpack: MachineInputs["unpackBackup"],
  settings: MachineSettings,
): Promise<void> {
  const staged = stagedStore(files);
  rmSync(staged, everything);
  try {
    if (unpack === undefined) cpSync(files.layout.data("store"), staged, { recursive: true });
    else await unpack(staged, settings);
  } catch (error) {
    rmSync(staged, everything);
    throw error;
  }
}
