// Lets a machine come back by itself after its data directory was erased, whether the agent was running or not. The store's member
// repairs itself from its peers; this file keeps where those are, and starts over with everything else.
import { existsSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { hasStoreMember } from "@keelson/lifecycle";
import { etcdserverpb } from "@keelson/wire";
import { recordDataMounts, unmountedDiskProblem } from "../data-directory/data-mounts.ts";
import { type KnownPeers, loadKnownPeers, saveKnownPeers } from "../data-directory/known-peers.ts";
import { forbidNewCluster, hasStoreData, lostStoreProblem } from "../data-directory/store-start.ts";
import type { MachineFiles } from "../files.ts";
import { unlessDiskIsFull } from "../full-disk.ts";
import { hasRuntimeDatabase, removeForgottenContainers } from "../host/forgotten-containers.ts";
import { apiServersFile, rememberedServers } from "../load-balancer/api-server-tracker.ts";
import { hasOwnRuntime } from "../processes/node.ts";
import { currentInitialCluster } from "../processes/store.ts";
import { repeat } from "../repeat.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { OwnMember } from "../store/own-member.ts";
import { storeCall } from "../store/store-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";

const watchEveryMs = 1_000;
/** Reading the mount table costs more than all else in a step, so only one in this many does, or one that misses a file. */
const stepsPerMountCheck = 5;
const recordEveryMs = 3_000;

export type WatchOptions = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  /** Called once, when files that the processes have open are gone. The agent must then start again. */
  readonly onOutdated: (news: string) => void;
};

/** Exists from the first start of the agent on, so its absence shows that the directory was erased. */
function markerFile({ layout }: MachineFiles): string {
  return layout.run("in-use");
}

/** Before any process starts, and with all disks mounted. It can be repeated after an interruption. */
export async function prepareDataDirectory(
  files: MachineFiles,
  settings: MachineSettings,
  say: (text: string) => void,
): Promise<void> {
  const peers = loadKnownPeers(files, settings);
  unlessDiskIsFull(() => {
    recordDataMounts(files);
    if (peers !== undefined && !existsSync(markerFile(files))) {
      say(`${files.layout.dataDir} was erased: this machine gets its data from the cluster again`);
      writeWhole(apiServersFile(files), `${JSON.stringify(peers.apiServers)}\n`);
    }
    writeWhole(markerFile(files), "");
  });
  // Until its first command has finished, the machine has had no containers.
  if (hasOwnRuntime(settings) && settings.operation === undefined) await removeForgottenContainers(files);
}

export function watchDataDirectory({ files, settings, onOutdated }: WatchOptions): RunningTask {
  // A full disk may have refused the marker.
  const hadMarker = existsSync(markerFile(files));
  let hadRuntimeDatabase = false;
  let steps = 0;
  const findLoss = (): string | undefined => {
    const hasDatabase = hasRuntimeDatabase(files);
    const isErased = (hadMarker && !existsSync(markerFile(files))) || (hadRuntimeDatabase && !hasDatabase);
    hadRuntimeDatabase = hasDatabase;
    if (steps++ % stepsPerMountCheck !== 0 && !isErased) return undefined;
    return unmountedDiskProblem(files)?.message ?? (isErased ? `files in ${files.layout.dataDir} are gone` : undefined);
  };
  const task = repeat("watch the data directory", () => {
    // `keelson init` does this too, but may have been killed.
    if (hasStoreData(files)) forbidNewCluster(files);
    const loss = findLoss();
    if (loss !== undefined) onOutdated(`${loss}; this machine's processes start again`);
    return Promise.resolve({ againMs: loss === undefined ? watchEveryMs : undefined });
  });
  if (!hasStoreMember(settings)) return task;
  const problem = () => lostStoreProblem(files, currentInitialCluster(files, settings));
  return { ...task, problems: () => [problem() ?? []].flat() };
}

export function recordPeers({ files, settings }: AgentContext): RunningTask {
  const member = hasStoreMember(settings) ? new OwnMember(files, settings.address) : undefined;
  const task = repeat("record the other machines", async (signal) => {
    const members = member === undefined ? {} : await membersKnownTo(member, settings.name);
    // Their file may just have been erased.
    const remembered = rememberedServers(files).toSorted();
    const apiServers = remembered.length > 0 ? remembered : (loadKnownPeers(files, settings)?.apiServers ?? []);
    if (members !== undefined && !signal.aborted) saveKnownPeers(files, settings, { members, apiServers });
    return { againMs: recordEveryMs };
  });
  return {
    warnings: task.warnings,
    stop: async () => {
      await task.stop();
      member?.close();
    },
  };
}

/** Undefined while the member does not answer, or has not caught up. */
async function membersKnownTo(member: OwnMember, name: string): Promise<KnownPeers["members"] | undefined> {
  const listed = await member
    .call((channel) => channel.unary(etcdserverpb.Cluster.MemberList, {}, storeCall))
    .catch(() => undefined);
  const named = (listed?.members ?? []).filter((one) => one.name !== "");
  if (!named.some((one) => one.name === name)) return undefined;
  return Object.fromEntries(named.map((one) => [one.name, one.peerURLs[0] ?? ""]));
}
