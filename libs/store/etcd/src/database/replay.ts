// Records a revision that etcd has made, so that its events are the same as if this store had made it.
import { emptyBytes } from "@keelson/base";
import { mvccpb } from "@keelson/wire";
import { restoredPosition } from "../new-history.ts";
import type { StateInstance } from "../state-instance.ts";

export type ReplayedChange = { readonly kv: mvccpb.KeyValue; readonly deleted: boolean };

/** Makes the next revision. Call it inside a write. */
export function replayChanges({ store, leases }: StateInstance, changes: readonly ReplayedChange[]): void {
  const txn = store.begin({ term: restoredPosition.term, cause: emptyBytes });
  for (const { kv, deleted } of changes) {
    if (deleted) txn.delete(kv.key);
    else txn.take(kv);
  }
  leases.reattach(txn.takeLeaseChanges());
  store.commit();
}

/**
 * An encoded key-value with an empty value, to be loaded just before the delete of `revision` is replayed. At its
 * compacted revision etcd keeps the event of a delete, so that a watch can start there, but not the value that it
 * deleted. This store records a delete only of a key that exists.
 */
export function standInForCompacted(key: Uint8Array, revision: number): Uint8Array {
  return mvccpb.KeyValue.encode({ key, createRevision: revision - 1, modRevision: revision - 1, version: 1 });
}
