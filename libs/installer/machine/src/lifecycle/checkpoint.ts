// A copy of a machine's files from before a command, and the way back to it. Each function can be repeated after an
// interruption.
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { must } from "@keelson/base";
import type { Operation } from "@keelson/lifecycle";
import { peerAddressesFile } from "../discovery/address-book.ts";
import { generationFile } from "../discovery/generation-record.ts";
import type { MachineFiles } from "../files.ts";
import type { FileContents } from "../flag-files/find-files.ts";
import { installFiles, putBackFiles } from "../flag-files/install-files.ts";
import { entriesOf, removeIfEmpty } from "../host/empty-folders.ts";
import { removeDropIns } from "../host/protection.ts";
import { bootMarker } from "../host/reboot.ts";
import { unmountAll } from "../host/remove-containers.ts";
import { removePodLogs, removePods } from "../host/remove-pods.ts";
import { hasSystemd, removeService } from "../host/service.ts";
import { deletedVolumesFolders, describeVolumes, volumesFolder } from "../host/volume-data.ts";
import { apiServersFile } from "../load-balancer/api-server-tracker.ts";
import { packagesFolder } from "../releases/selection.ts";
import { loadSettings, saveSettings } from "../settings/machine-settings.ts";

const everything = { recursive: true, force: true } as const;
/** Written last: what the machine's data folders held. */
const inventoryFile = "inventory.json";
/** What the folder of the settings held. Users keep files there that their flags name. */
const settingsInventoryFile = "settings-inventory.json";
const journalFile = "replaced-files.json";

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

function dataEntries(files: MachineFiles): readonly string[] {
  return [...entriesOf(files.layout.data("")), ...kubeletEntries(files)];
}

/** Returns what the kubelet's directory holds besides the data of volumes. */
function kubeletEntries(files: MachineFiles): readonly string[] {
  return entriesOf(files.kubelet).filter((path) => path !== volumesFolder(files));
}

export function writeCheckpoint(files: MachineFiles, name: string): void {
  const folder = checkpointFolder(files, name);
  rmSync(folder, everything);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const path of [kubernetesFolder(files), ...peerFiles(files)])
      if (existsSync(path)) cpSync(path, join(folder, basename(path)), { recursive: true, verbatimSymlinks: true });
    writeWhole(join(folder, settingsInventoryFile), JSON.stringify(entriesOf(dirname(files.settings))));
    const entries = dataEntries(files).filter((path) => path !== stagedStore(files));
    writeWhole(join(folder, inventoryFile), JSON.stringify(entries));
  } catch (error) {
    for (const path of [folder, stagedStore(files)]) rmSync(path, everything);
    throw error;
  }
}

/** Writes files that flags name, so that a rollback of the operation in progress takes them back. Returns lines to print. */
export function installWithCheckpoint(files: MachineFiles, contents: FileContents): readonly string[] {
  const name = must(loadSettings(files.settings).operation?.checkpoint, "the plan has recorded its operation");
  return installFiles(contents, join(checkpointFolder(files, name), journalFile));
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
  putBackFiles(join(folder, journalFile));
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
    const inventory = join(folder, settingsInventoryFile);
    const before = existsSync(inventory) ? (JSON.parse(readFileSync(inventory, "utf8")) as readonly string[]) : [];
    removeSettings(files, before);
  } else saveSettings(files.settings, previous);
  rmSync(folder, everything);
}

function putBack(copy: string, path: string): void {
  removePath(path);
  if (existsSync(copy)) cpSync(copy, path, { recursive: true, verbatimSymlinks: true });
}

/** Removes everything that `init` or `join` brought, also if half of it is missing. Volumes go only with `deletesData`. */
export async function wipe(files: MachineFiles, say: Say, deletesData = false): Promise<void> {
  await removePods(files, say);
  removePodLogs(files);
  await uninstallService(files);
  wipeKubelet(files, say, deletesData);
  const folders = [files.layout.dataDir, packagesFolder(files), files.runtime, kubernetesFolder(files)];
  for (const path of folders) removePath(path);
  for (const path of ["run/keelson-pod-network", "var/cache/keelson"]) removePath(join(files.root, path));
  rmSync(bootMarker(files), { force: true });
  for (const path of [dirname(files.runtime), files.clusterManifests]) removeIfEmpty(path);
  removeSettings(files);
}

function wipeKubelet(files: MachineFiles, say: Say, deletesData: boolean): void {
  const folder = volumesFolder(files);
  const volumes = describeVolumes(files);
  if (deletesData) unmountAll(folder);
  const erased = deletesData ? entriesOf(folder) : deletedVolumesFolders(files);
  for (const path of [...kubeletEntries(files), ...erased]) rmSync(path, everything);
  removeIfEmpty(folder);
  if (entriesOf(files.kubelet).length === 0) removePath(files.kubelet);
  for (const volume of volumes) say(`${deletesData ? "deleted" : "kept"} ${volume}`);
  if (volumes.length > 0 && !deletesData)
    say("pods get this data back when the machine joins again under its name; keelson reset --delete-data erases it");
}

/** The manifests folder stays, and so do the paths in `kept`: they are the user's, and may have been there before. */
function removeSettings({ settings, clusterManifests }: MachineFiles, kept: readonly string[] = []): void {
  const staying = [clusterManifests, ...kept].filter((path) => path !== settings && existsSync(path));
  const paths = staying.length > 0 ? entriesOf(dirname(settings)) : [dirname(settings)];
  for (const path of paths) if (!staying.includes(path)) removePath(path);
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
