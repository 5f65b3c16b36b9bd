// Removes erased values from the WAL. Its records cannot be changed, so an erasure discards all entries before it.
import type { StoreState } from "@keelson/etcd";
import type { Scope } from "@keelson/ports";
import type { RaftGroup } from "@keelson/replication";
import { erasuresHead } from "./history-keys.ts";
import { reclaimCheckMs } from "./limits.ts";

export interface WalPurgeParts {
  readonly state: Pick<StoreState, "heads" | "logMaintenance">;
  readonly group: Pick<RaftGroup, "purgeLog">;
  readonly scope: Scope;
  /** A purge begins a new segment, and on a full disk the WAL needs that as its reserve. */
  readonly isDiskFull: () => boolean;
}

/** Runs until the scope stops. The next start repeats a purge that has not finished. */
export function runWalPurgeLoop({ state, group, scope: parent, isDiskFull }: WalPurgeParts): void {
  parent.run("wal-purge", async (scope) => {
    for (let purged = state.logMaintenance.walPurgedRevision; !scope.stopped; await scope.sleep(reclaimCheckMs)) {
      const head = erasuresHead(state);
      if (head <= purged || isDiskFull() || !(await group.purgeLog())) continue;
      state.logMaintenance.walPurged(head);
      purged = head;
    }
  });
}
