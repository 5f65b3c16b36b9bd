// Removes erased values from the WAL. Its records cannot be changed, so an erasure discards all entries before it.
import { erasuresHead } from "./history-keys.ts";
import { reclaimCheckMs } from "./limits.ts";
import type { StoreNode } from "./store-node.ts";

/** Runs until the member stops. The next start repeats a purge that has not finished. */
export function runWalPurgeLoop(node: StoreNode): void {
  const { state, group, options } = node;
  options.scope.run("wal-purge", async (scope) => {
    let purged = state.logMaintenance.walPurgedRevision;
    while (!scope.stopped) {
      const head = erasuresHead(state);
      // A purge begins a new segment, and on a full disk the WAL needs that as its reserve.
      if (head > purged && !node.diskFull() && (await group.purgeLog())) {
        await options.removeDamagedFiles?.();
        state.logMaintenance.walPurged(head);
        purged = head;
      }
      await scope.sleep(reclaimCheckMs);
    }
  });
}
