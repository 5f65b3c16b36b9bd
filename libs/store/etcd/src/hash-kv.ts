// HashKV: a hash of all key-values at a revision. It reads the tables, so it detects corruption that the rolling state
// hash cannot. It does not depend on later compactions or on the progress of the sweep, so members can be compared
// while one of them lags.
import { crc32c, revision as toRevision, utf8 } from "@keelson/base";
import { type MvccStore, scanPages, type Steps } from "@keelson/mvcc";
import type { HashKv, Outcome } from "./contract.ts";
import { etcdErrors, ok, refused } from "./errors.ts";
import { allKeys } from "./key-range.ts";

/** Run it in `heldSteps`. */
export function* hashSteps(store: MvccStore, revision: number): Steps<Outcome<HashKv>> {
  const compacted = store.compactedRevision;
  if (revision < compacted) return refused(etcdErrors.compacted); // compacted after the iterator was created
  const view = store.viewAt(revision);
  let hash = crc32c(utf8(`revision ${revision}`)); // a store without keys has a hash, too
  for (const page of scanPages(view, allKeys, { readsValues: true })) {
    for (const stored of page) hash = crc32c(view.log.whole(stored), hash);
    yield;
  }
  const compactRevision = compacted < 0 ? -1 : toRevision(compacted);
  return ok({ hash, compactRevision, hashRevision: toRevision(revision) });
}
