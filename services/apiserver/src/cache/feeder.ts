// Keeps the watch cache up to date by following the event log, and fills gaps from the store's watch. Without an event
// log it uses the store's watch alone. If the needed history has been compacted, it loads a new snapshot.
import { AppError } from "@keelson/base";
import { createFollower, createStoreRepairSource, type EtcdClient, type Follower } from "@keelson/feeds";
import type { Transformer } from "../encryption/transformer.ts";
import { storePageKeys } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import { decryptInto } from "./record-decrypter.ts";
import type { SnapshotEntry, WatchCache } from "./watch-cache.ts";

export type FeederParts = {
  readonly cache: WatchCache;
  readonly store: EtcdClient;
  readonly transformer: Transformer | undefined;
};

/** The range of all keys. */
const everything = { key: new Uint8Array([0]), rangeEnd: new Uint8Array([0]) };

/** Starts filling the cache. Resolves once the first snapshot is loaded. */
export async function feedCache({ store, cache, transformer }: FeederParts, world: ApiserverWorld): Promise<Follower> {
  const { clock, entropy, scope, telemetry, eventBus } = world;
  const follower = createFollower({
    clock,
    entropy,
    scope,
    telemetry,
    bus: eventBus,
    repair: createStoreRepairSource({ rotation: () => store.rotation() }),
    replay: true,
    snapshot: async (reason) => {
      telemetry.logger.log("info", "loading the watch cache from the store", { reason });
      const { entries, revision } = await readSnapshot(store);
      cache.reset(entries, revision);
      return revision;
    },
    deliver:
      transformer === undefined
        ? (record) => cache.apply(record)
        : decryptInto(cache, transformer, { scope, logger: telemetry.logger }),
  });
  await follower.start();
  return follower;
}

/** Reads every key at one revision, page by page; starts again when that revision is compacted meanwhile. */
export async function readSnapshot(store: EtcdClient): Promise<{ entries: SnapshotEntry[]; revision: number }> {
  for (;;) {
    try {
      return await readPages(store);
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "store.compacted") throw error;
    }
  }
}

async function readPages(store: EtcdClient): Promise<{ entries: SnapshotEntry[]; revision: number }> {
  const entries: SnapshotEntry[] = [];
  let from = everything.key;
  let revision = 0;
  for (;;) {
    const page = await store.range(from, everything.rangeEnd, { limit: storePageKeys, revision });
    if (revision === 0) revision = page.revision;
    for (const entry of page.entries) entries.push(entry);
    const last = page.entries.at(-1);
    if (last === undefined || page.count <= page.entries.length) return { entries, revision };
    from = new Uint8Array([...last.key, 0]);
  }
}
