// The parts of a store, for code that changes several of them together: transactions, sweeping and loading.
import { type AppError, must } from "@keelson/base";
import { deferringTables } from "./deferring-tables.ts";
import { EventLog } from "./event-log.ts";
import { HistoryIndex } from "./history-index.ts";
import { KeyCounts } from "./key-counts.ts";
import { adviceFor, generalAdvice } from "./log/damage-advice.ts";
import { EntryLog } from "./log/entry-log.ts";
import { LoggedRows } from "./log/logged-rows.ts";
import { LoggedValues } from "./log/logged-values.ts";
import { RangeTombstones } from "./range-tombstones.ts";
import type { StepSize } from "./steps.ts";
import type { TableFormat } from "./table-format.ts";
import type { Tables } from "./tables.ts";
import { UndoLog } from "./undo-log.ts";
import { ValueRows } from "./value-rows.ts";

export interface StoreParts {
  readonly tables: Tables;
  readonly log: EventLog;
  readonly history: HistoryIndex;
  readonly counts: KeyCounts;
  readonly undo: UndoLog;
  /** These two are undefined before data format 4. */
  readonly entries: EntryLog | undefined;
  readonly rangeTombstones: RangeTombstones | undefined;
}

/** Is told of a damaged file of the log, before the read that found it throws. */
export type DamageListener = (error: AppError) => void;

/** Assembles the parts for tables of this format. */
export function openParts(
  stored: Tables,
  format: TableFormat,
  { stepSize, onDamage }: { readonly stepSize: StepSize | undefined; readonly onDamage: DamageListener | undefined },
): StoreParts {
  const rangeTombstones = format.valueLayout === "log" ? new RangeTombstones(stored) : undefined;
  const tables = rangeTombstones === undefined ? stored : deferringTables(stored, rangeTombstones);
  const common = {
    rangeTombstones,
    tables,
    history: new HistoryIndex(tables, format),
    counts: new KeyCounts(tables.current, tables.counts),
  };
  if (format.valueLayout !== "log") {
    const values = format.valueLayout === "separate" ? new ValueRows(tables.values) : undefined;
    return {
      ...common,
      log: new EventLog(tables.events, values, stepSize),
      undo: new UndoLog(tables.meta),
      entries: undefined,
    };
  }
  const entries = new EntryLog(tables.meta, must(tables.files, "a storage of data format 4 has files"), onDamage);
  const segments = new LoggedRows(tables.events, entries);
  const log = new EventLog(segments, new LoggedValues(entries, tables), stepSize);
  const undo = new UndoLog(tables.meta, { saved: new LoggedRows(tables.meta, entries), segments });
  // While a transaction is unfinished, the entry may also be a piece of its undo log.
  entries.adviceFor = (id) => (undo.isEmpty ? adviceFor(id, tables, segments) : generalAdvice);
  return { ...common, log, undo, entries };
}
