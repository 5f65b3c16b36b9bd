// `keelson leave` and `keelson reset`: how a machine goes. Leaving tells the cluster first, so that nobody waits for it;
// resetting makes the machine what it was before, whether or not the cluster still answers.
import { existsSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { resources } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { stopLeftovers } from "@keelson/supervisor";
import { apiServersFile, rememberedServers } from "../agent/follow-api-servers.ts";
import type { MachineFiles } from "../files.ts";
import { isHere } from "../host/processes-here.ts";
import { stopService } from "../host/service.ts";
import { removeContainers } from "../host/remove-containers.ts";
import { withAdmin } from "../api/api-access.ts";
import { otherHostsOf } from "../api/server-addresses.ts";
import { storeAccess } from "../join/join-cluster.ts";
import { loadSettings, type MachineSettings } from "../settings/machine-settings.ts";
import { dismiss } from "../store/membership.ts";

export type Say = (text: string) => void;

/** Takes this machine, or a lost one by its name, out of the store and the API. Throws where the cluster does not agree. */
export async function leaveCluster(files: MachineFiles, say: Say, lost?: string): Promise<void> {
  const settings = loadSettings(files.settings);
  const name = lost ?? settings.name;
  if (settings.role === "worker") {
    say(`a worker may not delete nodes: kubectl drain ${name}, and kubectl delete node ${name} afterwards`);
    return;
  }
  await withAdmin(files, async (client) => {
    const gone = await client.delete(resources.nodes, name);
    if (!gone.ok && gone.status.code !== 404) throw new AppError("machine.refused", gone.status.message);
  });
  say(`node ${name} is gone`);
  const others = lost === undefined ? otherHosts(files, settings) : [settings.address];
  if (others.length === 0) {
    say("this was the last control-plane machine: the cluster ends with it");
    return;
  }
  await dismiss(storeAccess(files, others), name);
  say(`${name} is out of the store`);
}

/** Of control-plane machines, as far as this one knows them. */
export function otherHosts(files: MachineFiles, { address, apiServers }: MachineSettings): readonly string[] {
  return otherHostsOf([...rememberedServers(apiServersFile(files)), ...apiServers], address);
}

/**
 * Removes everything that `init` or `join` brought. Works on what is half there, too. Throws AppError `machine.no-majority`,
 * and removes nothing, while the others could not go on without this machine; not when `isForced`.
 */
export async function resetMachine(files: MachineFiles, say: Say, isForced = false): Promise<void> {
  if (existsSync(files.settings)) {
    try {
      await leaveCluster(files, say);
    } catch (error) {
      if (!(error instanceof AppError) || (error.code === "machine.no-majority" && !isForced)) throw error;
      say(`the cluster was not told: ${messageOf(error)}`);
    }
  }
  await stopService(files);
  await stopLeftovers(files.layout.processesFile, files.layout.dataDir, isHere);
  await removeContainers(files);
  const kubernetes = dirname(files.manifests);
  for (const path of [dirname(files.settings), kubernetes, files.layout.dataDir, files.kubelet, files.runtime])
    removeFolder(path);
  say(`removed ${dirname(files.settings)}, ${kubernetes}, ${files.layout.dataDir} and ${files.kubelet}`);
}

/** Of one that is mounted the content alone. */
function removeFolder(path: string): void {
  if (!existsSync(path)) return;
  for (const name of readdirSync(path)) rmSync(join(path, name), { recursive: true, force: true });
  try {
    rmdirSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
  }
}
