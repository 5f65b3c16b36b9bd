// A read-only view of a store that ends at one revision. A member that was restored from a backup goes on writing by
// itself when leases expire, and those revisions are not part of the backup's history.
import { must } from "@keelson/base";
import type { EtcdClient, StoreRangeOptions } from "@keelson/etcd-client";
import { readOnlyMethods } from "./recorded-store.ts";

export function freezeStore(store: EtcdClient, revision: number): EtcdClient {
  const history = must(store.history, "the store is Keelson's");
  const at = (options: StoreRangeOptions = {}): StoreRangeOptions => ({
    ...options,
    revision: options.revision || revision,
  });
  return {
    ...store,
    ...readOnlyMethods.store,
    get: async (key, options) => ({ ...(await store.get(key, at(options))), revision }),
    range: async (from, end, options) => ({ ...(await store.range(from, end, at(options))), revision }),
    revision: async () => revision,
    watch: async () => ({ kind: "compacted", revision }),
    history: {
      ...history,
      ...readOnlyMethods.history,
      scan: async (after, options) => {
        const scanned = await history.scan(after, { ...options, until: options?.until || revision });
        return { ...scanned, currentRevision: revision };
      },
    },
  };
}
