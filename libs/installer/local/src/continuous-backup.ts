// The continuous backup of a local cluster. Its settings are a file in the data directory, so they outlast a restore,
// and a copy of the cluster that is restored elsewhere does not write to the same location.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ContinuousSettings } from "@keelson/backup";
import { BackupProcess } from "@keelson/backup/process";
import { AppError, messageOf } from "@keelson/base";
import { mainOf, ownModulesFlag } from "@keelson/supervisor";
import { writeSettingsFile } from "./settings-file.ts";

const commandLine = mainOf("cli");
const pollMs = 2_000;

export function keepBackedUp(dataDir: string): BackupProcess {
  return new BackupProcess({
    commandLine: [ownModulesFlag, commandLine],
    dataDir,
    pollMs,
    readSettings: async () => readLocalBackupSettings(dataDir),
  });
}

/** Throws AppError `backup.file-error`. */
export function readLocalBackupSettings(dataDir: string): ContinuousSettings | undefined {
  const file = settingsFile(dataDir);
  try {
    return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as ContinuousSettings) : undefined;
  } catch (error) {
    // A JSON error may quote the text, which holds the passphrase.
    const reason = error instanceof SyntaxError ? "it is not JSON" : messageOf(error);
    throw new AppError(
      "backup.file-error",
      `cannot read ${file}: ${reason}; set it again with keelson backup continuous`,
    );
  }
}

/** Undefined turns the backup off. */
export function writeLocalBackupSettings(dataDir: string, settings: ContinuousSettings | undefined): void {
  writeSettingsFile(settingsFile(dataDir), settings);
}

function settingsFile(dataDir: string): string {
  return join(dataDir, "continuous-backup.json");
}
