// The number of changes that the watch cache has received for each resource. It is read from the cache's history when
// the metrics are scraped, so a write pays nothing for it.
import { isStored, type KindTable } from "@keelson/api";
import type { Metrics } from "@keelson/ports";
import { collectionNameOf } from "./collection-of.ts";
import type { Collection } from "./collection.ts";
import type { WatchCache } from "./watch-cache.ts";

export function countReceivedEvents(metrics: Metrics, cache: WatchCache, kinds: () => KindTable): void {
  const counted = new WeakMap<Collection, number>();
  metrics.onCollect(() => {
    const total = metrics.counter("apiserver_storage_events_received_total", "Changes received from the store.");
    const collections = new Map([...cache.collections()].map((collection) => [collection.name, collection]));
    for (const kind of kinds().all.filter(isStored)) {
      const collection = collections.get(collectionNameOf(kind));
      const added = collection === undefined ? 0 : collection.end - (counted.get(collection) ?? 0);
      if (collection === undefined || added === 0) continue;
      total.add(added, { group: kind.group, resource: kind.resource });
      counted.set(collection, collection.end);
    }
  });
}
