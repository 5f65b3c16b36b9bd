// A copy of a machine's files from before a command, and the way back to it. Each function can be repeated after an
// interruption.
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { Operation } from "@keelson/lifecycle";
import { peerAddressesFile } from "../discovery/address-book.ts";
import { generationFile } from "../discovery/generation-record.ts";
import type { MachineFiles } from "../files.ts";
import { entriesOf, removeIfEmpty } from "../host/empty-folders.ts";
import { removeDropIns } from "../host/protection.ts";
import { removePodLogs, removePods } from "../host/remove-pods.ts";
import { hasSystemd, removeService } from "../host/service.ts";
import { apiServersFile } from "../load-balancer/api-server-tracker.ts";
import { saveSettings } from "../settings/machine-settings.ts";

const everything = { recursive: true, force: true } as const;
/** Written last: what the machine's data folders held. */
const inventoryFile = "inventory.json";

type Say = (text: string) => void;

export function checkpointFolder({ layout }: MachineFiles, name: string): string {
  return join(layout.dataDir, name);
}

export function stagedStore({ layout }: MachineFiles): string {
  return layout.data("staged-store");
}

function kubernetesFolder({ manifests }: MachineFiles): string {
  return dirname(manifests);
}

/** What the machine knows of others. It is true of one generation only. */
function peerFiles(files: MachineFiles): readonly string[] {
  return [apiServersFile(files), peerAddressesFile(files), generationFile(files)];
}

function dataEntries({ layout, kubelet }: MachineFiles): readonly string[] {
  return [layout.data(""), kubelet].flatMap(entriesOf);
}

export function writeCheckpoint(files: MachineFiles, name: string): void {
  const folder = checkpointFolder(files, name);
  rmSync(folder, everything);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const path of [kubernetesFolder(files), ...peerFiles(files)])
      if (existsSync(path)) cpSync(path, join(folder, basename(path)), { recursive: true, verbatimSymlinks: true });
    const entries = dataEntries(files).filter((path) => path !== stagedStore(files));
    writeWhole(join(folder, inventoryFile), JSON.stringify(entries));
  } catch (error) {
    for (const path of [folder, stagedStore(files)]) rmSync(path, everything);
    throw error;
  }
}

export function activateStagedStore(files: MachineFiles, checkpoint: string): void {
  const store = files.layout.data("store");
  if (existsSync(store)) renameSync(store, join(checkpointFolder(files, checkpoint), "store"));
  renameSync(stagedStore(files), store);
  for (const path of peerFiles(files)) rmSync(path, { force: true });
}

/** The logs stay: they say why the command failed. */
export async function rollBack(
  files: MachineFiles,
  { checkpoint = "none", previous }: Operation,
  say: Say,
): Promise<void> {
  const folder = checkpointFolder(files, checkpoint);
  if (previous === undefined) await removePods(files, say);
  if (existsSync(join(folder, inventoryFile))) {
    const before = JSON.parse(readFileSync(join(folder, inventoryFile), "utf8")) as readonly string[];
    const store = files.layout.data("store");
    // A machine that was in a cluster has had pods of its own meanwhile.
    const candidates = previous === undefined ? dataEntries(files) : [store];
    for (const path of candidates) if (!before.includes(path)) rmSync(path, everything);
    if (existsSync(join(folder, "store"))) {
      rmSync(store, everything);
      renameSync(join(folder, "store"), store);
    }
    for (const path of [kubernetesFolder(files), ...peerFiles(files)]) putBack(join(folder, basename(path)), path);
  }
  if (previous === undefined) {
    await uninstallService(files);
    removeSettings(files);
  } else saveSettings(files.settings, previous);
  rmSync(folder, everything);
}

function putBack(copy: string, path: string): void {
  removePath(path);
  if (existsSync(copy)) cpSync(copy, path, { recursive: true, verbatimSymlinks: true });
}

/** Everything that `init` or `join` brought, also if half of it is missing. */
export async function wipe(files: MachineFiles, say: Say): Promise<void> {
  await removePods(files, say);
  removePodLogs(files);
  await uninstallService(files);
  const folders = [files.layout.dataDir, files.kubelet, files.runtime, kubernetesFolder(files)];
  for (const path of folders) removePath(path);
  for (const path of ["run/keelson-pod-network", "var/cache/keelson"]) removePath(join(files.root, path));
  for (const path of [dirname(files.runtime), files.clusterManifests]) removeIfEmpty(path);
  removeSettings(files);
}

/** The manifests folder stays: it is the user's, and may have been there before. */
function removeSettings({ settings, clusterManifests }: MachineFiles): void {
  const paths = existsSync(clusterManifests) ? entriesOf(dirname(settings)) : [dirname(settings)];
  for (const path of paths) if (path !== clusterManifests) removePath(path);
}

function uninstallService(files: MachineFiles): Promise<void> {
  if (hasSystemd(files) && existsSync(files.layout.dataDir)) removeDropIns();
  return removeService(files);
}

/** A mount point is emptied. */
function removePath(path: string): void {
  try {
    for (const entry of entriesOf(path)) rmSync(entry, everything);
    rmdirSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOTDIR") rmSync(path);
    else if (code !== "EBUSY" && code !== "ENOENT") throw error;
  }
}
