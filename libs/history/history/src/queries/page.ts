// Fills one page of an answer from a sequence of rows, within the limits on work and size.
import { pageBytesMax, pageReadsMax, pageRowsMax, readBatch } from "../limits.ts";
import type { LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";

export type Page<Item> = {
  readonly items: readonly Item[];
  /** The last revision that was examined, if more rows follow. Even an empty page can have one. */
  readonly last: number | undefined;
};

export type PageQuery = {
  /** Not filtered yet: all of them count towards the limit, so where a page ends says nothing about hidden changes. */
  readonly rows: Iterable<Row>;
  readonly isWanted: (row: Row) => boolean;
  readonly limit: number;
  /** Called with each wanted row that is withheld. */
  readonly onWithheld?: (row: Row) => void;
};

/** `itemOf` returns undefined for a change that the page leaves out. A page never ends inside a revision. */
export async function fillPage<Item>(
  reader: Reader,
  { rows, isWanted, limit, onWithheld }: PageQuery,
  itemOf: (change: LoadedChange) => Promise<Item | undefined>,
): Promise<Page<Item>> {
  const items: Item[] = [];
  let batch: Row[] = [];
  let bytes = 0;
  const flush = async (): Promise<void> => {
    for (const change of await reader.load(batch)) {
      const item = await itemOf(change);
      if (item !== undefined) items.push(item);
      bytes += change.bytes;
    }
    batch = [];
  };
  let [last, examined] = [0, 0];
  for (const row of rows) {
    // A hidden row does not make a full page continue, which would reveal that it exists.
    const isVisible = isWanted(row) && (reader.decided(row) ?? (await reader.maySee(row)));
    const isExhausted = ++examined > pageRowsMax || reader.work >= pageReadsMax;
    const isBatchFull = isVisible && batch.length >= Math.min(readBatch, limit - items.length);
    if (last !== 0 && row.revision !== last && (isBatchFull || isExhausted)) {
      await flush();
      if (items.length >= limit || isExhausted || bytes >= pageBytesMax) return { items, last };
    }
    if (isVisible) batch.push(row);
    else if (onWithheld !== undefined && isWanted(row) && (await reader.expects(row))) onWithheld(row);
    last = row.revision;
  }
  await flush();
  return { items, last: undefined };
}

/** Consecutive rows, `size` at a time. */
export function* batchesOf(rows: Iterable<Row>, size: number): Generator<readonly Row[], void> {
  let batch: Row[] = [];
  for (const row of rows) {
    if (batch.push(row) < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
