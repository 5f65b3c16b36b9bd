// Writes a file of settings that a command changes while the cluster's supervisor reads it.
import { rmSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";

/** Undefined removes the file. */
export function writeSettingsFile(path: string, settings: object | undefined): void {
  if (settings === undefined) rmSync(path, { force: true });
  else writeWhole(path, JSON.stringify(settings));
}
