// What a control-plane machine puts into an encrypted backup beside the snapshot.
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { productVersion } from "@keelson/adapters/node";
import { type BackupManifest, fileError } from "@keelson/backup";
import type { MachineFiles } from "../files.ts";
import { sharedFiles } from "../pki/shared-keys.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

/** `controlPlanes`: addresses of all members of the store. Throws AppError `backup.file-error`. */
export function machineManifest(
  files: MachineFiles,
  { cluster, extraArgs }: MachineSettings,
  controlPlanes: readonly string[],
): BackupManifest {
  const keys = sharedFiles.filter((name) => existsSync(files.pki(name)));
  // Without this file, the Secrets in the snapshot cannot be decrypted.
  const configurations = Object.values({ ...cluster.extraArgs, ...extraArgs })
    .flatMap((flags) => flags["encryption-provider-config"] ?? [])
    .map((path) => resolve("/", path));
  return {
    createdAt: new Date().toISOString(),
    version: productVersion,
    cluster,
    controlPlanes,
    pki: Object.fromEntries(keys.map((name) => [name, readText(files.pki(name))])),
    files: Object.fromEntries(configurations.map((path) => [path, readText(path)])),
  };
}

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw fileError(`read ${path}, which the backup must carry`, error);
  }
}
