// Checks lmdb's list of unused pages, which no checksum covers. With a wrong entry, a commit would overwrite rows or crash.
//
// A row of the free tree has a transaction's ID as its key. Its value has signed numbers of 64 bits: how many follow, and
// then entries, each 0 for nothing, a page, or minus the length of a run and then its first page.
import type { MetaRecord } from "./meta-records.ts";
import { readU64 } from "./page.ts";
import type { CheckedPage } from "./page-file.ts";
import type { StoredTree } from "./stored-tree.ts";
import { firstTreePage } from "./tree-checker.ts";

/** Whether it has only pages of the database that are not among `used`. lmdb loses some, and ignores those listed twice. */
export function isFreeListSound(list: StoredTree, used: Iterable<CheckedPage>, meta: MetaRecord): boolean {
  const isUsed = new Uint8Array(meta.lastPage + 1).fill(1, 0, firstTreePage);
  for (const { number, pageCount } of used) isUsed.fill(1, number, number + pageCount);
  for (const [key, value] of list.rows()) {
    const transaction = key.length === 8 ? readU64(key, 0) : 0;
    if (transaction < 1 || transaction > meta.transaction || value.length < 8) return false;
    const entries = readU64(value, 0);
    if (8 * (entries + 1) > value.length) return false;
    const view = new DataView(value.buffer, value.byteOffset);
    for (let i = 1; i <= entries; i++) {
      const entry = Number(view.getBigInt64(8 * i, true));
      if (entry === 0) continue;
      if (entry < 0 && i === entries) return false;
      const first = entry > 0 ? entry : readU64(value, 8 * ++i);
      const end = first + (entry > 0 ? 1 : -entry);
      if (end > isUsed.length || isUsed.subarray(first, end).includes(1)) return false;
    }
  }
  return true;
}
