// A backup's verified snapshot as a temporary file, for the length of one command.
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { fetchBackup, type FetchedBackup } from "@keelson/backup";
import type { CommandContext } from "./command.ts";

/** /tmp is often in memory, and a snapshot may have gigabytes. */
const onDisk = "/var/tmp";

export type BackupRequest = {
  readonly location: string;
  readonly values: Parameters<typeof fetchBackup>[1];
  readonly env: CommandContext["env"];
  /** Where the snapshot is written; a temporary directory by default. */
  readonly directory?: string;
};

export async function withBackup<T>(request: BackupRequest, use: (backup: FetchedBackup) => Promise<T>): Promise<T> {
  const { location, values, env } = request;
  const directory = request.directory ?? (env["TMPDIR"] === undefined && existsSync(onDisk) ? onDisk : tmpdir());
  // Exiting runs the cleanup that removes the plaintext; being killed by the signal would not.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => process.exit(1));
  const backup = await fetchBackup(location, values, env, directory);
  try {
    return await use(backup);
  } finally {
    backup.dispose();
  }
}
