// The tables of one state. A storage holds up to two generations of them: the current one, and the one being filled
// while a snapshot is installed. The root row names the current one.
import type { OrderedStorage, OrderedTable, RangeOptions, TableEntry } from "@keelson/ports";
import { text, utf8 } from "@keelson/base";
import { type GenerationFiles, generationFiles } from "./log/generation-files.ts";
import { WideTable } from "./wide-table.ts";

/** Which of the storage's two sets of tables a state uses. */
export type Generation = "a" | "b";

/** A table by key, which may be one of deferring-tables.ts. */
export interface KeyTable extends Pick<WideTable, "get" | "put" | "delete" | "clear"> {
  range(from: Uint8Array, to: Uint8Array | undefined, options?: RangeOptions): IteratorObject<TableEntry, void>;
}

export interface Tables {
  /** key -> its key-value, with a reference in place of the value: key-value-bytes.ts. */
  readonly current: KeyTable & Pick<WideTable, "count" | "visit">;
  /** The replacements of erased values: log/logged-values.ts. */
  readonly values: WideTable;
  /** key -> revision that deleted it, for deleted keys that existed at a readable revision. Stored as `graves`. */
  readonly tombstones: KeyTable;
  /** First revision of a segment -> where the log has its records: log/logged-records.ts. */
  readonly events: OrderedTable;
  /** (escaped key, first revision of a segment) -> nothing, for some segments with an event on the key: history-index.ts. */
  readonly history: WideTable;
  /** Counted blocks of `current`. */
  readonly counts: WideTable;
  /** resource -> last revision that touched it. */
  readonly heads: OrderedTable;
  /** The format row, the row of storepb.MetaRow, and the rows of undo-log.ts, range-tombstones.ts and log/entry-log.ts. */
  readonly meta: OrderedTable;
  /** lease id -> storepb.LeaseRow. */
  readonly leases: OrderedTable;
  /** (lease id, key) -> nothing. */
  readonly leaseKeys: WideTable;
  /** member id and alarm -> nothing. */
  readonly alarms: OrderedTable;
  /** Small cluster-wide state (users, roles, the downgrade target), by name. */
  readonly settings: OrderedTable;
  /** The files of the value log. */
  readonly files: GenerationFiles;
}

/** The row of the table `meta` that holds a storepb.MetaRow. */
export const metaKey = Uint8Array.of(1);

const rootKey = utf8("current");

/** The state that the storage's root row names; "a" in an empty storage. */
export function currentGeneration(storage: OrderedStorage): Generation {
  const row = storage.table("root").get(rootKey);
  return row !== undefined && text(row) === "b" ? "b" : "a";
}

/** Makes a state the current one. Inside `write`. */
export function setCurrentGeneration(storage: OrderedStorage, generation: Generation): void {
  storage.table("root").put(rootKey, utf8(generation));
}

export function openTables(storage: OrderedStorage, generation: Generation): Tables {
  const table = (name: string): OrderedTable => storage.table(`${generation}.${name}`);
  const wide = (name: string): WideTable => new WideTable(table(name), table(`${name}.long`));
  // Opening a table creates it, and formats 1 and 2 lack this one. A directory that is rejected must stay unchanged.
  let values: WideTable | undefined;
  return {
    current: wide("current"),
    get values() {
      return (values ??= wide("values"));
    },
    tombstones: wide("graves"),
    events: table("events"),
    history: wide("history"),
    counts: wide("counts"),
    heads: table("heads"),
    meta: table("meta"),
    leases: table("leases"),
    leaseKeys: wide("lease-keys"),
    alarms: table("alarms"),
    settings: table("settings"),
    files: generationFiles(storage.files, generation),
  };
}

/** Empties every table of a state, and removes its files except those that are `kept`. Inside `write`. */
export function clearTables({ files, ...tables }: Tables, kept?: ReadonlySet<string>): void {
  for (const table of Object.values(tables)) table.clear();
  for (const name of files.list()) if (kept?.has(name) !== true) files.remove(name);
}
