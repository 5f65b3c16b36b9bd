// The folders in which restores have left a machine's previous store, beside a copy of the keys that read it. Each becomes one
// encrypted backup as soon as its restore can no longer be rolled back.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { BackupManifest } from "@keelson/backup";
import type { MachineFiles } from "../files.ts";
import { loadSettings, type MachineSettings } from "../settings/machine-settings.ts";
import { clusterPassphrase, defaultBackupDirectory } from "./default-schedule.ts";
import { machineManifest } from "./manifest.ts";

const manifestFile = "manifest.json";

/** Returns the folders that can be encrypted now. */
export function previousStores(files: MachineFiles): readonly string[] {
  const { dataDir } = files.layout;
  const folders = readdirSync(dataDir)
    .filter((name) => name.startsWith("before-"))
    .map((name) => join(dataDir, name))
    // With its backup there, the folder's removal was interrupted.
    .filter((folder) => existsSync(join(folder, "store")) || existsSync(backupOfPreviousStore(files, folder)));
  // Read after the listing: a restore records its operation before it moves the store.
  const isSettled = loadSettings(files.settings).operation === undefined;
  return isSettled && folders.length > 0 && clusterPassphrase(files) !== undefined ? folders : [];
}

/** Returns the path of the backup that replaces the folder. */
export function backupOfPreviousStore(files: MachineFiles, folder: string): string {
  return join(defaultBackupDirectory(files), `${basename(folder).replace(/^before-/, "before-restore-")}.enc`);
}

/** Records the cluster's settings, keys and files before a restore changes them. Throws like `machineManifest`. */
export function savePreviousManifest(files: MachineFiles, previous: MachineSettings, folder: string): void {
  writeWhole(join(folder, manifestFile), JSON.stringify(machineManifest(files, previous, [previous.address])));
}

/** A folder of release 0.8 or earlier has only the keys, and gets the present settings. */
export function previousManifest(files: MachineFiles, folder: string): BackupManifest {
  const saved = join(folder, manifestFile);
  if (existsSync(saved)) return JSON.parse(readFileSync(saved, "utf8")) as BackupManifest;
  const settings = loadSettings(files.settings);
  const pki = (name: string): string => join(folder, "kubernetes/pki", name);
  return machineManifest({ ...files, pki }, settings, [settings.address]);
}
