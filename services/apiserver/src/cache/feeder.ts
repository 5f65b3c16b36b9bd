// Keeps the watch cache up to date by following the event log, and fills gaps from the store's watch. Without an event
// log it uses the store's watch alone. If the needed history has been compacted, it loads a new snapshot.
import { AppError, startsWithBytes, utf8 } from "@keelson/base";
import { type EtcdClient, prefixRange } from "@keelson/etcd-client";
import { createFollower, createStoreRepairSource, type Follower } from "@keelson/eventlog-loops";
import { isErasedValue, type RevisionRecord } from "@keelson/wire";
import type { Transformer } from "../encryption/transformer.ts";
import { storePageKeys } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import { decryptInto } from "./record-decrypter.ts";
import type { SnapshotEntry, WatchCache } from "./watch-cache.ts";

export type FeederParts = {
  readonly cache: WatchCache;
  readonly store: EtcdClient;
  readonly transformer: Transformer | undefined;
  /** Caches only the keys that start with this. Not for an encrypted store. */
  readonly prefix?: string;
};

/** How often a snapshot is read if it has a version that was erased meanwhile. */
const snapshotAttemptsMax = 3;

/** The range of all keys. */
const everything: ReturnType<typeof prefixRange> = { from: new Uint8Array([0]), end: new Uint8Array([0]) };

/** Starts filling the cache. Resolves once the first snapshot is loaded. A local store needs no follower. */
export async function feedCache(
  { store, cache, transformer, prefix }: FeederParts,
  world: ApiserverWorld,
): Promise<Follower | undefined> {
  const { clock, entropy, scope, telemetry, eventBus, localStore } = world;
  const snapshot = async (reason: string): Promise<number> => {
    telemetry.logger.log("info", "loading the watch cache from the store", { reason });
    const { entries, revision } = await readSnapshot(store, prefix);
    cache.reset(entries, revision);
    return revision;
  };
  const deliver =
    transformer === undefined
      ? (record: RevisionRecord) => cache.apply(prefix === undefined ? record : within(record, utf8(prefix)))
      : decryptInto(cache, transformer, { scope, logger: telemetry.logger });
  if (localStore !== undefined) {
    await snapshot("start");
    localStore.follow(deliver);
    return undefined;
  }
  const follower = createFollower({
    clock,
    entropy,
    scope,
    telemetry,
    bus: eventBus,
    repair: createStoreRepairSource({ rotation: () => store.rotation() }),
    replay: true,
    snapshot,
    deliver,
  });
  await follower.start();
  return follower;
}

function within(record: RevisionRecord, prefix: Uint8Array): RevisionRecord {
  return { ...record, events: record.events.filter(({ key }) => startsWithBytes(key, prefix)) };
}

/** Reads every key at one revision, page by page; starts again when that revision is compacted or a version erased meanwhile. */
export async function readSnapshot(
  store: EtcdClient,
  prefix?: string,
): Promise<{ entries: SnapshotEntry[]; revision: number }> {
  for (let attempt = 1; ; attempt++) {
    try {
      const snapshot = await readPages(store, prefix === undefined ? everything : prefixRange(prefix));
      // Somebody may have written a current value that only looks erased, so this does not repeat for ever.
      if (attempt >= snapshotAttemptsMax || !snapshot.entries.some(({ value }) => isErasedValue(value)))
        return snapshot;
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "store.compacted") throw error;
    }
  }
}

async function readPages(
  store: EtcdClient,
  range: typeof everything,
): Promise<{ entries: SnapshotEntry[]; revision: number }> {
  const entries: SnapshotEntry[] = [];
  let from = range.from;
  let revision = 0;
  for (;;) {
    const page = await store.range(from, range.end, { limit: storePageKeys, revision });
    if (revision === 0) revision = page.revision;
    for (const entry of page.entries) entries.push(entry);
    const last = page.entries.at(-1);
    if (last === undefined || page.count <= page.entries.length) return { entries, revision };
    from = new Uint8Array([...last.key, 0]);
  }
}
