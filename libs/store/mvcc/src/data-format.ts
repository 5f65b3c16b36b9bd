// The one file that tells the data formats apart. It numbers them as docs/compatibility.md does, opens the `Layout` of
// each, and decides how one is converted to another. Each member has its own format: dumps, state hashes and responses
// are the same in all of them.
//
// The format row of a set of tables says which history index they have, and where their values are. A release rejects
// tables whose row begins with a mark that it does not know. An operator sees only the numbers of the marks.
//
//   2: full index │ 3: sparse index, then a u64 (history-index.ts) │ 4: separate values, then one of the other two
//   6: values and records are in the log, then 2 or 3 │ 5: a transaction is unfinished (undo-log.ts), then any other
import { AppError, concatBytes, utf8 } from "@keelson/base";
import type { OrderedStorage, OrderedTable } from "@keelson/ports";
import type { HistoryIndexKind } from "./history-index.ts";
import type { Layout, LayoutOptions } from "./layout.ts";
import { openLegacyLayout } from "./legacy/legacy-layout.ts";
import { openLogLayout } from "./log/log-layout.ts";
import { decodeU64, encodeU64 } from "./row-keys.ts";
import type { Steps } from "./steps.ts";
import type { Tables } from "./tables.ts";

export type DataFormat = 1 | 2 | 3 | 4;

/** `inline`: whole key-values in the current table and the events. `separate`: legacy/value-rows.ts. `log`: log/entry-log.ts. */
export type ValueLayout = "inline" | "separate" | "log";

export interface TableLayout {
  readonly historyIndex: HistoryIndexKind;
  readonly valueLayout: ValueLayout;
}

export type TableFormat = TableLayout & { readonly fullUpTo: number };

const dataFormats: Readonly<Record<DataFormat, TableLayout>> = {
  1: { historyIndex: "full", valueLayout: "inline" },
  2: { historyIndex: "sparse", valueLayout: "inline" },
  3: { historyIndex: "sparse", valueLayout: "separate" },
  4: { historyIndex: "sparse", valueLayout: "log" },
};

const formatKey = new Uint8Array([0]);
const marks = { full: 2, sparse: 3, separate: 4, unfinished: 5, log: 6 } as const;
/** This row of the root table exists from the start of a conversion until the next defragmentation in format 4. */
const convertedKey = utf8("converted");

export function openLayout(stored: Tables, format: TableFormat, options: LayoutOptions): Layout {
  return format.valueLayout === "log" ? openLogLayout(stored, options) : openLegacyLayout(stored, format, options);
}

/** The layout of new tables. A full history index exists only in data format 1, and format 4 needs files. */
export function newestLayout(storage: OrderedStorage, historyIndex: HistoryIndexKind): ValueLayout {
  if (historyIndex === "full") return "inline";
  return storage.files === undefined ? "separate" : "log";
}

export function hasHistoryIndex(format: DataFormat, kind: HistoryIndexKind): boolean {
  return dataFormats[format].historyIndex === kind;
}

/** The format of existing tables. Throws AppError `store.other-format` for one that would be misread. */
export function readFormat(tables: Tables): TableFormat {
  const marked = tables.meta.get(formatKey) ?? new Uint8Array([1]);
  const row = marked[0] === marks.unfinished ? marked.subarray(1) : marked;
  const valueLayout = (["separate", "log"] as const).find((layout) => marks[layout] === row[0]) ?? "inline";
  const index = valueLayout === "inline" ? row : row.subarray(1);
  if (index[0] === marks.full) return { historyIndex: "full", fullUpTo: 0, valueLayout };
  if (index[0] === marks.sparse) return { historyIndex: "sparse", fullUpTo: decodeU64(index, 1), valueLayout };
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
  const parts: Uint8Array[] = isUnfinished ? [Uint8Array.of(marks.unfinished)] : [];
  if (valueLayout !== "inline") parts.push(Uint8Array.of(marks[valueLayout]));
  parts.push(Uint8Array.of(marks[historyIndex]));
  if (historyIndex === "sparse") parts.push(encodeU64(fullUpTo));
  tables.meta.put(formatKey, concatBytes(parts));
}

/** What a conversion needs of the state machine, whose current store a copy or a snapshot replaces. */
export interface ConvertedState {
  store(): TableLayout & { reindex(kind: HistoryIndexKind): Steps };
  root(): OrderedTable;
  write<T>(body: () => T): T;
  /** Copies the state into new tables, and makes those current. */
  copyTo(layout: TableLayout): Steps;
}

/** A conversion that a member's flags ask for. */
export interface Conversion {
  /** What changes, for the member's log. */
  readonly change: { readonly message: string; readonly from: number | string; readonly to: number | string };
  readonly steps: Steps;
  /** True once it has taken effect. Until then, ending its steps leaves the data in its format. */
  isComplete(): boolean;
}

export class FormatConverter {
  readonly #state: ConvertedState;

  constructor(state: ConvertedState) {
    this.#state = state;
  }

  get format(): DataFormat {
    const { historyIndex, valueLayout } = this.#state.store();
    if (valueLayout === "log") return 4;
    if (valueLayout === "separate") return 3;
    return historyIndex === "sparse" ? 2 : 1;
  }

  /** What an operator can do to get the newest format; undefined if the tables have it. */
  get advice(): string | undefined {
    return this.format < 4 ? "start once with --data-format=4, unless you may roll back" : undefined;
  }

  /** True if the database has format 4, but its free pages may have values from a time in another format. */
  get hasValuesInFreePages(): boolean {
    return this.format === 4 && this.#state.root().get(convertedKey) !== undefined;
  }

  defragmented(): void {
    this.#state.write(() => this.#state.root().delete(convertedKey));
  }

  /** The format that a change of the history index leads to. Only format 1 has a full one. */
  formatWithIndex(kind: HistoryIndexKind): DataFormat {
    if (kind === "full") return 1;
    return this.format === 1 ? 2 : this.format;
  }

  /** The conversions that lead to this format and index, where given. Finish each before taking the next. */
  *conversionsTo(format: DataFormat | undefined, kind: HistoryIndexKind | undefined): Generator<Conversion, void> {
    if (format !== undefined && format !== this.format)
      yield this.#conversion(format, { message: "converting the data directory", from: this.format, to: format });
    const from = this.#state.store().historyIndex;
    if (kind !== undefined && kind !== from)
      yield this.#conversion(this.formatWithIndex(kind), { message: "changing the history index", from, to: kind });
  }

  /** The index alone is converted in place. Values move by a copy of the whole state. */
  *convert(format: DataFormat): Steps {
    const state = this.#state;
    const layout = dataFormats[format];
    if (layout.valueLayout === state.store().valueLayout) {
      const steps = state.store().reindex(layout.historyIndex);
      while (state.write(() => steps.next().done !== true)) yield;
    } else {
      state.write(() => state.root().put(convertedKey, Uint8Array.of(1)));
      yield* state.copyTo(layout);
    }
    yield; // the caller flushes the last step too
  }

  #conversion(format: DataFormat, change: Conversion["change"]): Conversion {
    return { change, steps: this.convert(format), isComplete: () => this.format === format };
  }
}
