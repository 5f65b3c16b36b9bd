// Data format 4: values and records are entries of the value log, and the tables are their index.
import { assert, must } from "@keelson/base";
import { deferringTables } from "../deferring-tables.ts";
import { HistoryIndex } from "../history-index.ts";
import type { Layout, LayoutOptions } from "../layout.ts";
import { RangeTombstones } from "../range-tombstones.ts";
import type { Tables } from "../tables.ts";
import { adviceFor } from "./damage-advice.ts";
import { EntryLog } from "./entry-log.ts";
import { LoggedRecords } from "./logged-records.ts";
import { LoggedValues } from "./logged-values.ts";
import { Reclaimer } from "./reclaimer.ts";

export function openLogLayout(stored: Tables, { stepSize, onDamage }: LayoutOptions): Layout {
  const rangeTombstones = new RangeTombstones(stored);
  const tables = deferringTables(stored, rangeTombstones);
  const valueLog = new EntryLog(tables.meta, must(tables.files, "a storage of data format 4 has files"), onDamage);
  const records = new LoggedRecords(valueLog, tables);
  valueLog.adviceFor = (id) => adviceFor(id, tables, records);
  return {
    tables,
    records,
    valueLog,
    reclaimer: new Reclaimer(valueLog, stepSize),
    rangeTombstones,
    deleteInBulk: (key, { revision }, previous) => rangeTombstones.delete(key, revision, previous),
    values: new LoggedValues(valueLog, tables),
    history: new HistoryIndex(tables),
    format: () => ({ valueLayout: "log", historyIndex: "sparse", fullUpTo: 0 }),
    reindex: function* (kind) {
      assert(kind === "sparse", "data format 4 has only a sparse history index");
      yield* [];
    },
  };
}
