// How this machine's store member starts if its directory is empty. It creates a cluster only while `keelson init` allows that,
// with a file inside the data directory. So whatever erases the data also erases the permission, and a control plane that has
// lost its store can only return to the cluster that it was in.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { identityFile } from "@keelson/service-store/member";
import type { MachineFiles } from "../files.ts";
import { peerUrl } from "../listeners.ts";
import type { Problem } from "../problem.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { loadKnownPeers } from "./known-peers.ts";

/** The store's `--initial-cluster` and `--initial-cluster-state`. */
export type InitialCluster = { readonly members: string; readonly state: "new" | "existing" };

function permissionFile({ layout }: MachineFiles): string {
  return layout.data("new-cluster");
}

export function allowNewCluster(files: MachineFiles): void {
  writeWhole(permissionFile(files), "");
}

export function forbidNewCluster(files: MachineFiles): void {
  rmSync(permissionFile(files), { force: true });
}

export function hasStoreData({ layout }: MachineFiles): boolean {
  return existsSync(join(layout.data("store"), identityFile));
}

/** `discovered`: the addresses of the control planes that peer discovery has found, by name. */
export function initialClusterOf(
  files: MachineFiles,
  settings: MachineSettings,
  discovered: ReadonlyMap<string, string>,
): InitialCluster {
  const own = `${settings.name}=${peerUrl(settings.address)}`;
  if (existsSync(permissionFile(files))) return { members: own, state: "new" };
  const atJoin = settings.store?.initialCluster ?? own;
  const recorded = loadKnownPeers(files, settings)?.members;
  if (recorded === undefined && settings.operation?.kind === "join") return { members: atJoin, state: "existing" };
  const known = recorded ? Object.entries(recorded) : atJoin.split(",").map((entry) => entry.split("="));
  const urls = new Map(known.map(([name = "", url = ""]) => [name, url]));
  for (const [name, address] of discovered) urls.set(name, peerUrl(address));
  urls.delete(settings.name);
  // An address may have passed from one machine to another, and the flag takes each URL once.
  const names = new Map([...urls].map(([name, url]) => [url, name]));
  names.delete(peerUrl(settings.address));
  return { members: [...[...names].map(([url, name]) => `${name}=${url}`), own].join(","), state: "existing" };
}

/** Undefined unless the member has no data, and knows nobody to get it from. */
export function lostStoreProblem(files: MachineFiles, { members, state }: InitialCluster): Problem | undefined {
  if (state === "new" || members.includes(",") || hasStoreData(files)) return undefined;
  return {
    check: "DataDirectory",
    message: `the store's data in ${files.layout.data("store")} is gone, and this machine knows no other member`,
    remedy: "Put the data back, or restore a backup:\n    keelson restore FILE",
  };
}

/**
 * Release 0.8 takes the state from the settings, and may be the installed release that starts after the unpacked one was erased
 * with the data.
 */
export function withExistingStore(settings: MachineSettings): MachineSettings {
  const { store, operation } = settings;
  return store === undefined || operation !== undefined
    ? settings
    : { ...settings, store: { ...store, state: "existing" } };
}
