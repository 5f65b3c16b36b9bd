// The format row of a set of tables: which history index they have, and where their values are. A release rejects
// tables whose row begins with a number that it does not know. These marks are not the numbers of the data formats, which
// are the only ones that an operator sees.
//
//   2: full index │ 3: sparse index, then a u64 (history-index.ts) │ 4: separate values, then one of the other two
//   6: values and records are in the log, then 2 or 3 │ 5: a transaction is unfinished (undo-log.ts), then any other
import { AppError, concatBytes } from "@keelson/base";
import type { HistoryIndexKind } from "./history-index.ts";
import { decodeU64, encodeU64 } from "./row-keys.ts";
import type { Tables } from "./tables.ts";

/** `inline`: whole key-values in the current table and the events. `separate`: legacy/value-rows.ts. `log`: log/entry-log.ts. */
export type ValueLayout = "inline" | "separate" | "log";

export interface TableFormat {
  readonly historyIndex: HistoryIndexKind;
  readonly fullUpTo: number;
  readonly valueLayout: ValueLayout;
}

const formatKey = new Uint8Array([0]);
const formats = { full: 2, sparse: 3, separate: 4, unfinished: 5, log: 6 } as const;

/** The format of existing tables. Throws AppError `store.other-format` for one that would be misread. */
export function readFormat(tables: Tables): TableFormat {
  const marked = tables.meta.get(formatKey) ?? new Uint8Array([1]);
  const row = marked[0] === formats.unfinished ? marked.subarray(1) : marked;
  const valueLayout = (["separate", "log"] as const).find((layout) => formats[layout] === row[0]) ?? "inline";
  const index = valueLayout === "inline" ? row : row.subarray(1);
  if (index[0] === formats.full) return { historyIndex: "full", fullUpTo: 0, valueLayout };
  if (index[0] === formats.sparse) return { historyIndex: "sparse", fullUpTo: decodeU64(index, 1), valueLayout };
  throw new AppError(
    "store.other-format",
    "the data directory has none of the data formats 1 to 4, which this release reads: " +
      "start the release that wrote it, save a snapshot with etcdctl, and restore that here",
  );
}

/** Call it inside a write. Releases that cannot undo an unfinished transaction must reject the tables meanwhile. */
export function writeFormat(
  tables: Tables,
  { historyIndex, fullUpTo, valueLayout }: TableFormat,
  { isUnfinished }: { readonly isUnfinished: boolean },
): void {
  const parts: Uint8Array[] = isUnfinished ? [Uint8Array.of(formats.unfinished)] : [];
  if (valueLayout !== "inline") parts.push(Uint8Array.of(formats[valueLayout]));
  parts.push(Uint8Array.of(formats[historyIndex]));
  if (historyIndex === "sparse") parts.push(encodeU64(fullUpTo));
  tables.meta.put(formatKey, concatBytes(parts));
}
