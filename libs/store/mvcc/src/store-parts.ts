// The parts of a store, for code that changes several of them together: transactions, sweeping and loading.
import { deferringTables } from "./deferring-tables.ts";
import { HistoryIndex } from "./history-index.ts";
import { KeyCounts } from "./key-counts.ts";
import { adviceFor } from "./log/damage-advice.ts";
import { type DamageListener, EntryLog } from "./log/entry-log.ts";
import { LoggedRecords } from "./log/logged-records.ts";
import { LoggedValues } from "./log/logged-values.ts";
import { Reclaimer } from "./log/reclaimer.ts";
import { RangeTombstones } from "./range-tombstones.ts";
import { RevisionLog } from "./revision-log.ts";
import type { StepSize } from "./steps.ts";
import type { Tables } from "./tables.ts";
import { UndoLog } from "./undo-log.ts";

export interface StoreParts {
  readonly tables: Tables;
  readonly valueLog: EntryLog;
  readonly values: LoggedValues;
  readonly records: LoggedRecords;
  /** The background work on the value log. */
  readonly reclaimer: Reclaimer;
  readonly log: RevisionLog;
  readonly history: HistoryIndex;
  readonly rangeTombstones: RangeTombstones;
  readonly counts: KeyCounts;
  readonly undo: UndoLog;
}

export function openParts(stored: Tables, stepSize: StepSize, onDamage?: DamageListener): StoreParts {
  const rangeTombstones = new RangeTombstones(stored);
  const tables = deferringTables(stored, rangeTombstones);
  const valueLog = new EntryLog(tables.meta, tables.files, onDamage);
  const values = new LoggedValues(valueLog, tables);
  const records = new LoggedRecords(valueLog, tables);
  valueLog.adviceFor = (id) => adviceFor(id, tables, records);
  return {
    tables,
    valueLog,
    values,
    records,
    reclaimer: new Reclaimer(valueLog, stepSize),
    log: new RevisionLog({ tables, records, values }, stepSize),
    history: new HistoryIndex(tables),
    rangeTombstones,
    counts: new KeyCounts(tables.current, tables.counts),
    undo: new UndoLog(tables.meta, records),
  };
}
