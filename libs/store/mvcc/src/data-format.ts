// The format row of a set of tables. Only data format 4 is written; old-tables.ts reads formats 1 to 3, to convert them.
// docs/compatibility.md numbers the formats. The row has other numbers, its marks:
//
//   format 1: 2 │ format 2: 3, a u64 │ format 3: 4, then as format 1 or 2 │ format 4: 6, then as format 2
//
// Releases up to 0.8.0 put a 5 in front while a transaction is unfinished.
import { AppError, concatBytes } from "@keelson/base";
import { encodeU64 } from "./row-keys.ts";
import { metaKey, type Tables } from "./tables.ts";

/** The format that this release writes. */
export const dataFormat = 4;

const formatKey = Uint8Array.of(0);
const formatRow = concatBytes([Uint8Array.of(6, 3), encodeU64(0)]);
const unfinishedMark = 5;
const formatsByMark: ReadonlyMap<number | undefined, number> = new Map([
  [2, 1],
  [3, 2],
  [4, 3],
  [6, 4],
]);

/** Empty tables have `dataFormat`. Throws AppError `store.other-format` for tables that would be misread. */
export function readFormat({ meta }: Tables): number {
  if (meta.get(metaKey) === undefined) return dataFormat;
  const row = meta.get(formatKey);
  const format = formatsByMark.get(row?.[row[0] === unfinishedMark ? 1 : 0]);
  if (format !== undefined) return format;
  throw new AppError(
    "store.other-format",
    "the data directory has none of the data formats 1 to 4, which this release reads: " +
      "start the release that wrote it, save a snapshot with etcdctl, and restore that here",
  );
}

/** Call it inside a write. */
export function writeFormat({ meta }: Tables): void {
  meta.put(formatKey, formatRow);
}
