// What a standby knows of the cluster from its own replica. No read needs a quorum, so all of it is known after the control
// planes are lost too, as of the replica's last revision.
import { decodeStored, type JsonObject, type Node, textAt } from "@keelson/api";
import { tryParseJson, utf8 } from "@keelson/base";
import type { ClusterSettings } from "@keelson/lifecycle";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb, storepb } from "@keelson/wire";
import { isReady, machineAddressOf } from "../api/nodes.ts";
import { controlPlaneLabel, standbyLabel } from "../api/role-labels.ts";
import type { MachineCopies } from "../flag-files/compare-copies.ts";
import { readPublished } from "../flag-files/published-digests.ts";
import { caIn } from "../rotation/trust.ts";
import { reportAnnotation } from "../status/machine-report.ts";
import { rolloutKey } from "../store/rollout-keys.ts";
import { addressOf, memberIdText, storeCall } from "../store/store-access.ts";
import { storedObjects } from "../store/stored-objects.ts";

const { Cluster, KV } = etcdserverpb;

/** A control plane, with the digests that it has published. */
export type ControlPlaneCopies = MachineCopies & { readonly address: string };

export type Worker = { readonly name: string; readonly address: string; readonly kubeletPort: number | undefined };

/** Returns undefined if the replica has never caught up. */
export async function readLagMs(channel: RpcChannel): Promise<number | undefined> {
  const { hasCaughtUp, lagMs } = await channel.unary(storepb.Replicas.Status, {}, storeCall);
  return hasCaughtUp ? lagMs : undefined;
}

export async function readControlPlanes(channel: RpcChannel): Promise<readonly ControlPlaneCopies[]> {
  const published = await readPublished(channel, { serializable: true });
  const { members } = await channel.unary(Cluster.MemberList, {}, storeCall);
  return members.flatMap((member) => {
    const copies = published.get(memberIdText(member.ID));
    return member.isLearner || copies?.role !== "control-plane" ? [] : { ...copies, address: addressOf(member) };
  });
}

export async function hasUnfinishedRollout(channel: RpcChannel): Promise<boolean> {
  return (await readValue(channel, rolloutKey)) !== undefined;
}

/** Returns the Keelson workers whose Node is Ready, or undefined if Nodes are encrypted. */
export async function readWorkers(channel: RpcChannel): Promise<readonly Worker[] | undefined> {
  const workers: Worker[] = [];
  for await (const { value } of storedObjects(channel, "minions/")) {
    const node = objectIn(value) as Node | undefined;
    if (node === undefined) return undefined;
    const { name = "", labels = {}, annotations = {} } = node.metadata;
    const address = machineAddressOf(node);
    const isWorker = !(controlPlaneLabel in labels || standbyLabel in labels) && reportAnnotation in annotations;
    if (isWorker && isReady(node) && address !== undefined)
      workers.push({ name, address, kubeletPort: node.status?.daemonEndpoints?.kubeletEndpoint?.Port });
  }
  return workers;
}

/** Returns the settings that a machine gets when it joins, or undefined if they are missing, damaged or encrypted. */
export async function readClusterSettings(channel: RpcChannel): Promise<Partial<ClusterSettings> | undefined> {
  const json = await readConfigMapEntry(channel, "kube-system/kubeadm-config", "keelson");
  return (tryParseJson(json) ?? undefined) as Partial<ClusterSettings> | undefined;
}

/** Returns the CA bundle that the workers trust, or undefined if it is missing or encrypted. */
export async function readTrustedCas(channel: RpcChannel): Promise<string | undefined> {
  return caIn(await readConfigMapEntry(channel, "kube-public/cluster-info", "kubeconfig"));
}

async function readConfigMapEntry(channel: RpcChannel, name: string, entry: string): Promise<string> {
  const value = await readValue(channel, `/registry/configmaps/${name}`);
  return textAt(value && objectIn(value), "data", entry);
}

async function readValue(channel: RpcChannel, key: string): Promise<Uint8Array | undefined> {
  const { kvs } = await channel.unary(KV.Range, { key: utf8(key), serializable: true }, storeCall);
  return kvs[0]?.value;
}

function objectIn(value: Uint8Array): JsonObject | undefined {
  const stored = decodeStored(value);
  return stored.ok ? stored.object : undefined;
}
