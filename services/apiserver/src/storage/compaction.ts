// Compacts the store as upstream's API server does: at each interval, up to the revision seen one interval earlier. Of
// several API servers, including upstream's, only the one that wins the update of a shared key compacts in that
// interval.
import { AppError, messageOf, utf8 } from "@keelson/base";
import type { EtcdClient, StoreWrite } from "@keelson/etcd-client";
import type { Logger, Scope } from "@keelson/ports";

/** Upstream's name. Its value is the revision that was compacted last. */
const compactionKey = "compact_rev_key";

export type CompactionOptions = {
  readonly store: Pick<EtcdClient, "create" | "update" | "compact">;
  readonly logger: Logger;
  readonly intervalMs: number;
};

/** Runs until the scope stops. */
export async function runCompactor({ store, logger, intervalMs }: CompactionOptions, scope: Scope): Promise<void> {
  /** Revision of the key as last seen, and the store's revision at that time. */
  let seen = { keyRevision: 0, storeRevision: 0 };
  while (!scope.stopped) {
    await scope.sleep(intervalMs);
    if (scope.stopped) return;
    try {
      const target = seen.storeRevision;
      const value = utf8(String(target));
      const written: StoreWrite =
        seen.keyRevision === 0
          ? await store.create(compactionKey, value)
          : await store.update(compactionKey, value, seen.keyRevision);
      seen = {
        keyRevision: written.ok ? written.revision : (written.current?.modRevision ?? 0),
        storeRevision: written.revision,
      };
      if (written.ok && target > 0) await store.compact(target);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      logger.log("warn", "failed to compact the store", { reason: messageOf(error) });
    }
  }
}
