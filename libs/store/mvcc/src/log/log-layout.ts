// Data format 4: values and records are entries of the value log, and the tables are their index.
import { assert, must } from "@keelson/base";
import { deferringTables } from "../deferring-tables.ts";
import { SparseHistoryIndex } from "../history-index.ts";
import type { Layout } from "../layout.ts";
import { RangeTombstones } from "../range-tombstones.ts";
import type { Tables } from "../tables.ts";
import { adviceFor } from "./damage-advice.ts";
import { type DamageListener, EntryLog } from "./entry-log.ts";
import { LoggedRecords } from "./logged-records.ts";
import { LoggedValues } from "./logged-values.ts";

export function openLogLayout(stored: Tables, onDamage: DamageListener | undefined): Layout {
  const rangeTombstones = new RangeTombstones(stored);
  const tables = deferringTables(stored, rangeTombstones);
  const entries = new EntryLog(tables.meta, must(tables.files, "a storage of data format 4 has files"), onDamage);
  const records = new LoggedRecords(entries, tables);
  entries.adviceFor = (id) => adviceFor(id, tables, records);
  return {
    tables,
    records,
    entries,
    rangeTombstones,
    defersDeletes: true,
    values: new LoggedValues(entries, tables),
    history: new SparseHistoryIndex(tables),
    format: () => ({ valueLayout: "log", historyIndex: "sparse", fullUpTo: 0 }),
    reindex: function* (kind) {
      assert(kind === "sparse", "data format 4 has only a sparse history index");
      yield* [];
    },
  };
}
