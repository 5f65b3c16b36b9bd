// A machine's own container runtime: a containerd with separate directories, independent of any that the host runs.
// Containers outlive it, and the next containerd takes them over.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "@keelson/base";
import {
  addStandardPlugins,
  sharedCniFolder,
  cniFolder,
  containerdConfig,
  keepingRegistrySection,
  mayProtectFromOom,
} from "@keelson/components";
import { findProgram } from "@keelson/supervisor";
import { writeWhole } from "@keelson/adapters/whole-file";
import { setTimeout as sleep } from "node:timers/promises";
import type { MachineFiles } from "../files.ts";
import { commandOf, processesHere } from "./processes-here.ts";

const stopLimitMs = 5_000;

export type OwnRuntime = { readonly configFile: string; readonly socket: string };

export function ownRuntimeOf({ layout, runtime }: MachineFiles): OwnRuntime {
  return { configFile: layout.data("containerd.toml"), socket: join(runtime, "containerd.sock") };
}

/** `hasNetworkAddOn`: the pod network is not Keelson's. Throws AppError `local.no-containers`. */
export function writeRuntimeConfig(files: MachineFiles, sandboxImage: string, hasNetworkAddOn: boolean): void {
  const { configFile, socket } = ownRuntimeOf(files);
  const [cni, runc] = [cniFolder(), findProgram("runc")];
  if (cni === undefined || runc === undefined)
    throw new AppError("local.no-containers", "runc or the CNI plug-ins are missing");
  const folders = { root: files.layout.data("containerd"), state: files.runtime, socket };
  for (const folder of [folders.root, folders.state]) mkdirSync(folder, { recursive: true, mode: 0o711 });
  const restrictOomScore = !mayProtectFromOom();
  if (hasNetworkAddOn) addStandardPlugins(cni, sharedCniFolder);
  const plugins = hasNetworkAddOn ? sharedCniFolder : cni;
  const config = containerdConfig({ sandboxImage, cniFolder: plugins, runc, restrictOomScore, folders });
  writeWhole(configFile, keepingRegistrySection(configFile, config));
}

/** Stops a containerd whose supervisor was killed. Its containers keep running. */
export async function stopLeftRuntime(files: MachineFiles): Promise<void> {
  const { configFile } = ownRuntimeOf(files);
  const find = (): readonly number[] =>
    processesHere().filter((pid) => commandOf(pid).join(" ").endsWith(`containerd --config ${configFile}`));
  const deadline = performance.now() + stopLimitMs;
  for (let left = find(); left.length > 0; left = find()) {
    for (const pid of left) process.kill(pid, performance.now() > deadline ? "SIGKILL" : "SIGTERM");
    await sleep(50);
  }
}
