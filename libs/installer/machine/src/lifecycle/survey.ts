// Peer discovery for commands: it finds what runs of the cluster and its newest generation, and announces a restore.
import { existsSync, readFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@keelson/base";
import type { GenerationRecord, RunningStore, Survey } from "@keelson/lifecycle";
import { certificatesIn } from "@keelson/pki";
import type { TlsMaterial } from "@keelson/ports";
import { isAuthentic, signGeneration } from "../discovery/generation-record.ts";
import { PeerDiscovery } from "../discovery/peer-discovery.ts";
import type { MachineFiles } from "../files.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { isOfReplica, statusAt } from "../store/store-access.ts";
import { credentialsOnDisk } from "./credentials.ts";

/** Datagrams get lost. */
const rounds = 3;
const roundMs = 400;

/** What it takes to recognise the machines of one cluster. */
export type ClusterTrust = { readonly ca: string; readonly store: TlsMaterial };

/** Undefined on a machine that has no client certificate for the store. */
export function ownClusterTrust(files: MachineFiles): ClusterTrust | undefined {
  if (!existsSync(files.pki("etcd/healthcheck-client.crt"))) return undefined;
  return { ca: readFileSync(files.pki("ca.crt"), "utf8"), store: credentialsOnDisk(files).store() };
}

/** Never fails: an error becomes a warning, and the result is then empty. */
export async function surveyOwnCluster(
  files: MachineFiles,
  known: readonly string[],
  say: (text: string) => void,
): Promise<Survey> {
  try {
    const own = ownClusterTrust(files);
    if (own !== undefined) return await survey(loadSettings(files.settings).address, [own], known);
  } catch (error) {
    // An error must not keep a machine from being repaired. Its agent stops by itself when it hears of a restore.
    say(`warning: it is not known whether the cluster was restored elsewhere: ${messageOf(error)}`);
  }
  return { runningControlPlanes: [], generations: [] };
}

export async function survey(
  address: string,
  clusters: readonly ClusterTrust[],
  known: readonly string[],
): Promise<Survey> {
  const ca = clusters.map((cluster) => cluster.ca).join("\n");
  const hosts = new Set(known.filter((host) => host !== address));
  const withoutApi = new Set<string>();
  const generations: GenerationRecord[] = [];
  const discovery = new PeerDiscovery({
    address,
    isAgent: false,
    ca: () => ca,
    self: () => ({ machine: { name: "keelson-restore", address } }),
    onMessage: ({ machine, storeOnly, generation }) => {
      if (machine.apiServer !== undefined || storeOnly === true) hosts.add(machine.address);
      if (storeOnly === true) withoutApi.add(machine.address);
      if (generation !== undefined && isAuthentic(generation, certificatesIn(ca))) generations.push(generation);
    },
  });
  await sendInRounds(discovery, () => discovery.ask(known));
  const asked = clusters.flatMap(({ store }) =>
    [address, ...hosts].map(async (host) => ({ host, status: await statusAt(host, store) })),
  );
  const answers = await Promise.all(asked);
  // A standby accepts no write by itself, and stops when it hears of the restore. A member that is joining counts.
  const voters = answers.filter(({ host, status }) => host !== address && status !== "absent" && !isOfReplica(status));
  const stores = new Map<string, RunningStore>();
  for (const { host, status } of answers) {
    if (typeof status === "string") continue;
    const kind = isOfReplica(status) ? "standby" : withoutApi.has(host) ? "store-only" : "control-plane";
    stores.set(host, { address: host, kind, revision: status.header?.revision ?? 0, hasLeader: status.leader !== 0n });
  }
  const runningControlPlanes = [...new Set(voters.map(({ host }) => host))];
  return { runningControlPlanes, stores: [...stores.values()], generations };
}

/** Reaches nodes on other networks too. The agent goes on telling those that miss it, once they are no longer Ready. */
export async function notifyNodes(files: MachineFiles, nodes: readonly string[]): Promise<void> {
  const { name, address, apiPort, cluster } = loadSettings(files.settings);
  const machine = { name, address, apiServer: `${address}:${apiPort}` };
  const discovery = new PeerDiscovery({
    address,
    isAgent: false,
    ca: () => readFileSync(files.pki("ca.crt"), "utf8"),
    self: () => ({ machine, generation: signGeneration(files, cluster) }),
    onMessage: () => undefined,
  });
  await sendInRounds(discovery, () => discovery.tell(nodes.filter((node) => isIPv4(node))));
}

/** Opens the socket, sends a few times, listens for a moment after each, and closes it. */
export async function sendInRounds(discovery: PeerDiscovery, send: () => void): Promise<void> {
  await discovery.open();
  try {
    for (let round = 0; round < rounds; round++) {
      send();
      await sleep(roundMs);
    }
  } finally {
    discovery.close();
  }
}
