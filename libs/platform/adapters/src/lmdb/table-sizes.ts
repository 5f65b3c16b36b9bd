// The size of a committed database, and how much of it is in use.
import type { OrderedStorage } from "@keelson/ports";
import type { Root } from "./environment.ts";
import type { LmdbTable, TreeStats } from "./lmdb-table.ts";

export type Sizes = ReturnType<OrderedStorage["size"]>;

interface EnvironmentStats extends TreeStats {
  readonly pageSize: number;
  readonly lastPageNumber: number;
  readonly free: TreeStats;
  readonly root: TreeStats;
}

/** Free pages are listed in the free tree; its size is all that is known without walking it. */
export function readSizes(root: Root, tables: Iterable<LmdbTable>): Sizes {
  const stats = root.getStats() as EnvironmentStats;
  let used = 3;
  for (const tree of [stats.free, stats.root, ...Array.from(tables, (table) => table.stats())]) {
    used += tree.treeBranchPageCount + tree.treeLeafPageCount + tree.overflowPages;
  }
  const pages = stats.lastPageNumber + 1;
  return { totalBytes: pages * stats.pageSize, usedBytes: Math.min(used, pages) * stats.pageSize };
}
