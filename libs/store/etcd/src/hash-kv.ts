// HashKV: a hash of all key-values at a revision. It reads the tables, so it detects corruption that the rolling state
// hash cannot. It does not depend on later compactions or on the progress of the sweep, so members can be compared
// while one of them lags.
import { crc32c, revision as toRevision, utf8 } from "@keelson/base";
import { type MvccStore, scanPages } from "@keelson/mvcc";
import type { EtcdError, HashKv, Outcome } from "./contract.ts";
import { etcdErrors, ok, refused } from "./errors.ts";
import { allKeys } from "./key-range.ts";

/** Hashes in steps. `interrupted` returns an error to abort with. The sweep is held back until the iterator ends. */
export function* hashSteps(
  store: MvccStore,
  revision: number,
  interrupted: () => EtcdError | undefined,
): Generator<void, Outcome<HashKv>> {
  const compacted = store.compactedRevision;
  if (revision < compacted) return refused(etcdErrors.compacted); // compacted after the iterator was created
  const release = store.hold();
  const view = store.viewAt(revision);
  let hash = crc32c(utf8(`revision ${revision}`)); // a store without keys has a hash, too
  try {
    for (const pages = scanPages(view, allKeys, { readsValues: true }); ; yield) {
      const error = interrupted();
      if (error !== undefined) return refused(error);
      const page = pages.next();
      if (page.done === true) break;
      for (const stored of page.value) hash = crc32c(view.log.whole(stored), hash);
    }
  } finally {
    release();
  }
  const compactRevision = compacted < 0 ? -1 : toRevision(compacted);
  return ok({ hash, compactRevision, hashRevision: toRevision(revision) });
}
