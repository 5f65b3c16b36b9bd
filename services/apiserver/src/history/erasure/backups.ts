// The backups and safety copies of a cluster of machines, as its control planes have published them in the store.
import { equalBytes, text } from "@keelson/base";
import { type EtcdClient, prefixRange } from "@keelson/etcd-client";
import type { PendingPlace } from "@keelson/history/erasure";
import { backupInventoriesPrefix, type BackupInventory, erasuresPrefix, inventoryIn, removalOf } from "@keelson/wire";
import type { ObjectStore } from "../../storage/object-store.ts";

type Sources = { readonly store: EtcdClient; readonly objects: ObjectStore };

const nodesPrefix = "/registry/minions/";
/** The agent of a machine sets it on its Node. */
const machineReportAnnotation = "keelson.dev/machine-report";

/**
 * Any of them may have a version of any object, whatever its age: an earlier object of the same name may have been lost in a
 * restore, or have expired from the history.
 */
export async function publishedBackups({ store, objects }: Sources): Promise<Omit<BackupInventory, "lastErasure">> {
  const { from, end } = prefixRange(backupInventoriesPrefix);
  // A machine that has left the cluster leaves its key behind.
  const inventories = (await store.range(from, end)).entries
    .filter(({ key }) => objects.cached(nodesPrefix + text(key.subarray(from.length))) !== undefined)
    .map(inventoryIn);
  const places = inventories.flatMap(({ backups }) => backups);
  // Every control plane lists a location in S3.
  const distinct = new Map(places.map((place) => [`${place.kind} ${place.machine} ${place.location}`, place]));
  return {
    safetyCopies: inventories.flatMap(({ safetyCopies }) => safetyCopies),
    backups: [...distinct.values()].filter(({ files }) => files?.length !== 0),
  };
}

/** The control planes that have not shown that they are without a safety copy from before the erasure at `revision`. */
export async function pendingRemovals(sources: Sources, revision: number): Promise<readonly PendingPlace[]> {
  // In this order, a control plane that publishes between the two reads is still seen by one of them.
  const pending = [...(await withoutInventory(sources, revision))];
  for (const copy of (await publishedBackups(sources)).safetyCopies) {
    const { key, replacement } = removalOf(copy);
    const { entry } = await sources.store.get(erasuresPrefix + key);
    const isAsked = entry !== undefined && equalBytes(entry.value, replacement);
    // The machine has published it late, or has meanwhile made an encrypted backup of a restore's folder.
    const reason = isAsked
      ? "the machine has not removed it yet. It does so when its agent runs"
      : "the machine has listed it only after the erasure";
    pending.push({ place: `${copy.path} on ${copy.machine}`, reason, isStuck: !isAsked });
  }
  return pending;
}

/** A control plane or a standby has a store member of its Node's name. The Nodes of a fork or a recording have none. */
async function withoutInventory({ store, objects }: Sources, revision: number): Promise<readonly PendingPlace[]> {
  const machines = objects
    .cachedBelow(nodesPrefix)
    .filter(({ metadata }) => metadata.annotations?.[machineReportAnnotation] !== undefined);
  if (machines.length === 0 || store.members === undefined) return [];
  const members = await store.members();
  if (members.length === 0)
    return [{ place: "the control planes", reason: "they could not be listed", isStuck: false }];
  const pending: PendingPlace[] = [];
  for (const { name } of members) {
    if (!machines.some(({ metadata }) => metadata.name === name)) continue;
    const { entry } = await store.get(backupInventoriesPrefix + name);
    if (entry !== undefined && inventoryIn(entry).lastErasure >= revision) continue;
    const reason =
      "the machine has not listed them since the erasure. It does so when it is upgraded and its agent runs";
    pending.push({ place: `the copies of the store on ${name}`, reason, isStuck: false });
  }
  return pending;
}
