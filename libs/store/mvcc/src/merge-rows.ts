// Merges the rows of two tables in key order.
import { compareBytes } from "@keelson/base";
import type { TableEntry } from "@keelson/ports";

/** Both must run in the same direction, and no key may be in both. */
export function* mergeRows(
  first: Iterable<TableEntry>,
  second: Iterator<TableEntry, void>,
  reverse: boolean,
): Generator<{ readonly entry: TableEntry; readonly isOfSecond: boolean }, void> {
  const direction = reverse ? -1 : 1;
  try {
    let other = second.next();
    for (const entry of first) {
      for (; other.done !== true && direction * compareBytes(other.value.key, entry.key) < 0; other = second.next())
        yield { entry: other.value, isOfSecond: true };
      yield { entry, isOfSecond: false };
    }
    for (; other.done !== true; other = second.next()) yield { entry: other.value, isOfSecond: true };
  } finally {
    second.return?.(); // close the storage cursor if the caller stops early
  }
}
