// A cluster of machines as the rotation of `@keelson/components/encryption` sees it: who holds keys, and what must be
// waited for before a step is safe.
import { resources } from "@keelson/api";
import { type EncryptedCluster, type KeyHolder, keyringFileName } from "@keelson/components/encryption";
import type { ConnectedEtcdClient } from "@keelson/etcd-client";
import { refused, withAdmin } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { decodeReport, reportAnnotation } from "../status/machine-report.ts";
import { clusterLockKey } from "../store/cluster-lock.ts";
import { rolloutKey } from "../store/rollout-keys.ts";
import { addressOf, memberIdText } from "../store/store-access.ts";
import { readStoreMachines, storeOnlyMemberIds } from "../store/store-machines.ts";
import { readPublishedKeys } from "./published-keys.ts";

export function encryptedCluster(
  files: MachineFiles,
  { name, cluster }: MachineSettings,
  store: ConnectedEtcdClient,
): EncryptedCluster {
  return {
    name,
    history: cluster,
    keyringFile: files.pki(keyringFileName),
    store,
    observe: async ({ active }) => {
      // The lock is read before the members. A join that took it before this machine published its keys has thus ended,
      // and its machine is among the holders. One that takes it later finds those keys, and fetches them.
      const command = await runningCommand(store);
      const holders = await readHolders(store);
      return { holders, obstacle: command ?? (active === undefined ? await upgradeObstacle(files, store) : undefined) };
    },
  };
}

async function runningCommand(store: ConnectedEtcdClient): Promise<string | undefined> {
  if ((await store.get(rolloutKey, { keysOnly: true })).entry !== undefined) return "the rollout to finish";
  const isLocked = (await store.get(clusterLockKey, { keysOnly: true })).entry !== undefined;
  return isLocked ? "a machine to finish joining, leaving or restarting" : undefined;
}

/** A member that has published nothing holds no key. */
async function readHolders(store: ConnectedEtcdClient): Promise<readonly KeyHolder[]> {
  const { entries, members } = await readPublishedKeys(store);
  const storeOnly = await store.call(storeOnlyMemberIds);
  return members
    .filter(({ ID }) => !storeOnly.includes(memberIdText(ID)))
    .map((member) => {
      const entry = entries.find(({ memberId }) => memberId === memberIdText(member.ID));
      // The first backups, which begin with the encryption, need the recovery key.
      const isComplete = entry !== undefined && (entry.hasPassphrase || entry.active !== undefined);
      return isComplete ? entry : { name: member.name === "" ? addressOf(member) : member.name, keys: [] };
    });
}

/**
 * An earlier release cannot decrypt with the generated keys, so they wait until no machine is likely to be rolled back:
 * until each has reported that it runs a release that has them, and runs it well. Nodes that are not Keelson's do not count.
 */
async function upgradeObstacle(files: MachineFiles, store: ConnectedEtcdClient): Promise<string | undefined> {
  const nodes = await withAdmin(files, (client) => client.list(resources.nodes));
  if (!nodes.ok) throw refused("the list of Nodes", nodes.status);
  const machines = [
    ...nodes.object.items.map(({ metadata }) => ({
      name: metadata.name,
      report: metadata.annotations?.[reportAnnotation],
    })),
    ...(await store.call((channel) => readStoreMachines(channel))),
  ].flatMap(({ name, report }) => (report === undefined ? [] : [{ name, report: decodeReport(report) }]));
  const earlier = machines.filter(({ report }) => report?.encryptsSecrets !== true);
  const unwell = machines.filter(({ report }) => report !== undefined && report.notReady.length > 0);
  if (earlier.length > 0) return `${namesOf(earlier)} to be upgraded and running`;
  return unwell.length > 0 ? `all processes of ${namesOf(unwell)} to be ready` : undefined;
}

const namesShownMax = 3;

function namesOf(machines: readonly { readonly name: string | undefined }[]): string {
  const shown = machines.slice(0, namesShownMax).map(({ name }) => name);
  return shown.join(", ") + (machines.length > shown.length ? " and others" : "");
}
