// The schedule of a cluster whose operator has set none. It is not stored, so an upgraded cluster has it as soon as it has
// a passphrase, and a release that is rolled back to does not see it.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type BackupLocation, readPassphrase } from "@keelson/backup";
import type { MachineFiles } from "../files.ts";
import { backupPassphraseFile } from "../pki/shared-keys.ts";
import { defaultEveryMs, defaultKeep } from "./limits.ts";

export type BackupSchedule = {
  /** New each time the schedule is set; results of another schedule do not count. */
  readonly id: string;
  readonly everyMs: number;
  readonly keep: number;
  readonly location: BackupLocation;
  readonly passphrase?: string;
  /** The operator has asked for etcd snapshots. Up to release 0.8 that was implied by the lack of a passphrase. */
  readonly isPlain?: boolean;
  /** These two are never stored. */
  readonly isDefault?: boolean;
  /** Why this is not the schedule as the operator has set it. */
  readonly warning?: string;
};

export function defaultBackupDirectory({ layout }: MachineFiles): string {
  return join(layout.dataDir, "backups");
}

/** Undefined until all machines of an upgraded cluster have the new release. Throws AppError `backup.bad-passphrase`. */
export function clusterPassphrase(files: MachineFiles): string | undefined {
  const file = files.pki(backupPassphraseFile);
  return existsSync(file) ? readPassphrase(file, {}) : undefined;
}

/** Undefined while the cluster has no passphrase. */
export function defaultSchedule(files: MachineFiles): BackupSchedule | undefined {
  const passphrase = clusterPassphrase(files);
  if (passphrase === undefined) return undefined;
  const location = { kind: "local", path: defaultBackupDirectory(files) } as const;
  return { id: "default", everyMs: defaultEveryMs, keep: defaultKeep, location, passphrase, isDefault: true };
}
