// HashKV: a hash of all key-values at a revision. It reads the tables, so it detects corruption that the rolling state
// hash cannot. It does not depend on later compactions or on the progress of the sweep, so members can be compared
// while one of them lags.
import { crc32c, revision as toRevision, utf8 } from "@keelson/base";
import { type MvccStore, scanPages, type Steps, wholeLengthOf } from "@keelson/mvcc";
import type { HashKv, Outcome } from "./contract.ts";
import { etcdErrors, ok, refused } from "./errors.ts";
import { allKeys } from "./key-range.ts";

/** Run it in `heldSteps`. */
export function* hashSteps(store: MvccStore, revision: number): Steps<Outcome<HashKv>> {
  const compacted = store.compactedRevision;
  if (revision < compacted) return refused(etcdErrors.compacted); // compacted after the iterator was created
  const view = store.viewAt(revision);
  let hash = crc32c(utf8(`revision ${revision}`)); // a store without keys has a hash, too
  let buffer = new Uint8Array(0);
  for (const page of scanPages(view, allKeys, { readsValues: true })) {
    const bytes = page.reduce((sum, stored) => sum + wholeLengthOf(stored), 0);
    if (bytes > buffer.length) buffer = new Uint8Array(bytes);
    let at = 0;
    for (const stored of page) {
      view.log.writeWhole(stored, buffer, at);
      at += wholeLengthOf(stored);
    }
    hash = crc32c(buffer, hash, 0, bytes);
    yield;
  }
  const compactRevision = compacted < 0 ? -1 : toRevision(compacted);
  return ok({ hash, compactRevision, hashRevision: toRevision(revision) });
}
