// The backups and safety copies of a cluster of machines, as its control planes have published them in the store.
import { equalBytes, text } from "@keelson/base";
import { type EtcdClient, prefixRange } from "@keelson/etcd-client";
import type { PendingPlace } from "@keelson/history/erasure";
import { backupInventoriesPrefix, type BackupInventory, erasuresPrefix, inventoryIn, removalOf } from "@keelson/wire";
import type { ObjectStore } from "../../storage/object-store.ts";

type Sources = { readonly store: EtcdClient; readonly objects: ObjectStore };

/**
 * Any of them may have a version of any object, whatever its age: an earlier object of the same name may have been lost in a
 * restore, or have expired from the history.
 */
export async function publishedBackups({ store, objects }: Sources): Promise<BackupInventory> {
  const { from, end } = prefixRange(backupInventoriesPrefix);
  // A machine that has left the cluster leaves its key behind.
  const inventories = (await store.range(from, end)).entries
    .filter(({ key }) => objects.cached(`/registry/minions/${text(key.subarray(from.length))}`) !== undefined)
    .map(inventoryIn);
  const places = inventories.flatMap(({ backups }) => backups);
  // Every control plane lists a location in S3.
  const distinct = new Map(places.map((place) => [`${place.kind} ${place.machine} ${place.location}`, place]));
  return {
    safetyCopies: inventories.flatMap(({ safetyCopies }) => safetyCopies),
    backups: [...distinct.values()].filter(({ files }) => files?.length !== 0),
  };
}

/** The machines that still list a safety copy which they were asked to remove. */
export async function pendingRemovals(sources: Sources): Promise<readonly PendingPlace[]> {
  const pending: PendingPlace[] = [];
  for (const copy of (await publishedBackups(sources)).safetyCopies) {
    const { key, replacement } = removalOf(copy);
    const { entry } = await sources.store.get(erasuresPrefix + key);
    if (entry === undefined || !equalBytes(entry.value, replacement)) continue;
    const reason = "the machine has not removed it yet. It does so when its agent runs";
    pending.push({ place: `${copy.path} on ${copy.machine}`, reason, isStuck: false });
  }
  return pending;
}
