// Reads and writes /etc/keelson/machine.json.
import { existsSync, readFileSync } from "node:fs";
import { AppError, documentText, messageOf } from "@keelson/base";
import { writeWhole } from "@keelson/adapters/whole-file";
import { type MachineSettings, withoutRemovedFlags } from "@keelson/lifecycle";

export type { ClusterSettings, ExtraArgs, MachineRole, MachineSettings } from "@keelson/lifecycle";

/** A standby has a format of its own, so that a program without standbys cannot run it as a control plane with a vote. */
const standbyFormat = 2;

/** Undefined on a machine that is in no cluster. */
export function findSettings(path: string): MachineSettings | undefined {
  return existsSync(path) ? loadSettings(path) : undefined;
}

/** Throws AppError `machine.none` where there is no cluster, `machine.bad-settings` for a file that cannot be read. */
export function loadSettings(path: string): MachineSettings {
  if (!existsSync(path))
    throw new AppError(
      "machine.none",
      `this machine is in no cluster (${path} is missing): run keelson init or keelson join`,
    );
  try {
    const settings = JSON.parse(documentText(readFileSync(path)) ?? "") as MachineSettings;
    if ([1, standbyFormat].includes(settings.format))
      return { ...settings, format: 1, cluster: withoutRemovedFlags(settings.cluster) };
  } catch (error) {
    throw new AppError("machine.bad-settings", `cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
  throw new AppError("machine.bad-settings", `${path} was written by a later version`);
}

export function saveSettings(path: string, settings: MachineSettings): void {
  const format = settings.isStandby === true ? standbyFormat : settings.format;
  writeWhole(path, `${JSON.stringify({ ...settings, format }, null, 2)}\n`);
}
