// The generated keys that a restored cluster needs for its Secrets: those in the backup, and those of `--keyring-file`.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { openLmdbStorage } from "@keelson/adapters/lmdb";
import { type BackupManifest, fileError } from "@keelson/backup";
import { documentText } from "@keelson/base";
import {
  type Keyring,
  keyringFileName,
  mergeKeyrings,
  parseKeyring,
  renderKeyring,
} from "@keelson/components/encryption";
import { createStoreState } from "@keelson/etcd";
import { checkStoredObjects, type ClusterCheck } from "@keelson/machine";
import type { FlagSpec } from "@keelson/process";
import { entriesOf } from "./restored-cluster.ts";

export const keyringFileFlag = {
  "keyring-file": {
    kind: "string",
    default: undefined,
    help: `for a plain snapshot of another cluster: that cluster's pki/${keyringFileName}, which decrypts its Secrets`,
  },
} as const satisfies FlagSpec;

/** Throws AppError `file.invalid` or `backup.file-error`. */
export function incomingKeyring(manifest: BackupManifest | undefined, file: string | undefined): Keyring {
  const backedUp = manifest?.pki[keyringFileName];
  const keyrings = backedUp === undefined ? [] : [parseKeyring(backedUp, `the backup's ${keyringFileName}`)];
  try {
    if (file !== undefined) keyrings.push(parseKeyring(documentText(readFileSync(file)) ?? "", file));
  } catch (error) {
    throw fileError(`read ${file}`, error);
  }
  return mergeKeyrings(...keyrings);
}

/** Tries to decrypt the objects in a restored member's directory, with the user's encryption configuration and the keyring. */
export async function readObjects(
  dataDir: string,
  configuration: Buffer | undefined,
  keyring: Keyring,
): Promise<ClusterCheck> {
  const storage = openLmdbStorage({ directory: join(dataDir, "data") });
  try {
    const generated = keyring.keys.length === 0 ? undefined : renderKeyring(keyring);
    return await checkStoredObjects(configuration, entriesOf(createStoreState({ storage })), generated);
  } finally {
    await storage.close();
  }
}
