// Turns a store that a restore has replaced, on this machine or on another, into an encrypted backup. Left as a folder, it would
// hold the Secrets beside their keys, and no command could restore it.
import { existsSync, rmSync, statSync, utimesSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { Readable } from "node:stream";
import { openLmdbStorage } from "@keelson/adapters/lmdb";
import { createNodeDisk, lockDirectory } from "@keelson/adapters/node";
import { type BackupContents, ensureDirectory, openStorage, saveBackup } from "@keelson/backup";
import { AppError, messageOf, must } from "@keelson/base";
import { loadSettings, type MachineFiles, machineManifest, type Restored } from "@keelson/machine";
import { backupOfPreviousStore, clusterPassphrase, previousManifest, previousStores } from "@keelson/machine/backup";
import { applyWholeLog, openState } from "@keelson/service-store";
import { snapshotOfState } from "./scratch-member.ts";

/** For the end of a restore, which has succeeded whatever happens here. The restore holds the folder's lock. */
export async function withPreviousStoreEncrypted(files: MachineFiles, restored: Restored): Promise<Restored> {
  try {
    if (!previousStores(files).includes(restored.before)) return restored;
    return { ...restored, before: await encrypt(files, restored.before) };
  } catch (error) {
    return { ...restored, warnings: [...restored.warnings, messageOf(error)] };
  }
}

/** Encrypts what an earlier release or an interrupted command has left. Returns the backups' paths. */
export async function encryptPreviousStores(files: MachineFiles): Promise<readonly string[]> {
  const results = [];
  for (const folder of previousStores(files))
    results.push(...(await Promise.allSettled([lockAndEncrypt(files, folder)])));
  return results.flatMap((result) => {
    if (result.status === "fulfilled") return result.value;
    // The restore that has made the folder is still at work on it.
    if (result.reason instanceof AppError && result.reason.code === "dir.locked") return [];
    throw result.reason;
  });
}

/** Saves the store of a machine that a restore elsewhere has stopped, outside the folders that a reset removes. Returns the path. */
export async function saveSupersededStore(files: MachineFiles): Promise<string> {
  const settings = loadSettings(files.settings);
  const path = join(files.root, "var/lib/keelson-superseded", `${settings.cluster.storeToken}.backup`);
  if (existsSync(path)) return path; // an earlier reset was interrupted
  const passphrase = clusterPassphrase(files);
  // A store-only machine has no key, so its snapshot shows no Secret.
  if (passphrase === undefined && settings.role !== "store")
    throw new AppError("backup.no-passphrase", "this machine has no passphrase to encrypt it with");
  const archive =
    passphrase === undefined
      ? undefined
      : { passphrase, manifest: machineManifest(files, settings, [settings.address]) };
  const dataDir = files.layout.data("store");
  await lockDirectory(dataDir);
  await saveStoppedMember(dataDir, { path, archive });
  return path;
}

async function lockAndEncrypt(files: MachineFiles, folder: string): Promise<string> {
  const { atime, mtime } = statSync(folder);
  await lockDirectory(folder);
  utimesSync(folder, atime, mtime); // the lock may be a new file in it
  return encrypt(files, folder);
}

async function encrypt(files: MachineFiles, folder: string): Promise<string> {
  const path = backupOfPreviousStore(files, folder);
  try {
    const { atime, mtime } = statSync(folder);
    // The backup gets its name only when it is complete, and a folder that is partly removed must not replace it.
    if (!existsSync(path)) {
      const passphrase = must(clusterPassphrase(files), "only a cluster with a passphrase lists its previous stores");
      await saveStoppedMember(join(folder, "store"), {
        path,
        archive: { passphrase, manifest: previousManifest(files, folder) },
      });
    }
    // The file's time tells `keelson forget` that it is older than an erasure.
    utimesSync(path, atime, mtime);
    rmSync(folder, { recursive: true, force: true });
    return path;
  } catch (error) {
    const text = `${folder} holds the store from before a restore and its keys, and could not be encrypted: ${messageOf(error)}; remove it once you do not need it`;
    throw new AppError("backup.not-encrypted", text, { cause: error });
  }
}

async function saveStoppedMember(
  dataDir: string,
  { path, archive }: Pick<BackupContents, "archive"> & { readonly path: string },
): Promise<void> {
  const location = { kind: "local", path: dirname(path) } as const;
  ensureDirectory(location);
  const storage = openLmdbStorage({ directory: join(dataDir, "data") });
  try {
    const state = await openState({ storage });
    await applyWholeLog(createNodeDisk(), dataDir, state);
    await saveBackup(openStorage(location), basename(path), {
      snapshot: Readable.from(snapshotOfState(state)),
      archive,
    });
  } finally {
    await storage.close();
  }
}
