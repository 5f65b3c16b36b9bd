// The parts of a store, for code that changes several of them together: transactions, sweeping and loading.
import type { DamageListener } from "@keelson/ports";
import { deferringTables } from "./deferring-tables.ts";
import { HistoryIndex } from "./history-index.ts";
import { KeyCounts } from "./key-counts.ts";
import { EntryLog } from "./log/entry-log.ts";
import { LoggedRecords } from "./log/logged-records.ts";
import { LoggedValues } from "./log/logged-values.ts";
import { Reclaimer } from "./log/reclaimer.ts";
import { Scrubber } from "./log/scrubber.ts";
import { RangeTombstones } from "./range-tombstones.ts";
import { RevisionLog } from "./revision-log.ts";
import type { StepSize } from "./steps.ts";
import type { Tables } from "./tables.ts";
import { UndoLog } from "./undo-log.ts";
import { nameValues } from "./value-names.ts";

export interface StoreParts {
  readonly tables: Tables;
  readonly valueLog: EntryLog;
  readonly values: LoggedValues;
  readonly records: LoggedRecords;
  /** The background work on the value log. */
  readonly reclaimer: Reclaimer;
  readonly scrubber: Scrubber;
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
  const log = new RevisionLog({ tables, records, values }, stepSize);
  return {
    tables,
    valueLog,
    values,
    records,
    reclaimer: new Reclaimer(valueLog, stepSize),
    scrubber: new Scrubber(valueLog, stepSize, (ids) => nameValues({ tables, log }, ids)),
    log,
    history: new HistoryIndex(tables),
    rangeTombstones,
    counts: new KeyCounts(tables.current, tables.counts),
    undo: new UndoLog(tables.meta, records),
  };
}
