// A damaged page of a member's index, as the OrderedStorage port promises to show it: whatever touches the page throws
// DamageError, the listeners hear of it first, and that process commits nothing any more. That LMDB's adapter keeps the promise is
// tested beside it, and on real processes (test/judges/damage).
import { compareBytes, equalBytes } from "@keelson/base";
import {
  DamageError,
  type DamageListener,
  type OrderedStorage,
  type OrderedTable,
  type TableEntry,
} from "@keelson/ports";

/** The row whose page is damaged. */
export type DamagedRow = { readonly table: string; readonly key: Uint8Array };

/** One process's view of `storage`. `rowOf` is asked at each access, because damage can come at any time. */
export function withIndexDamage(storage: OrderedStorage, rowOf: () => DamagedRow | undefined): OrderedStorage {
  const listeners: DamageListener[] = [];
  let found: DamageError | undefined;
  const fail = (): never => {
    const isNew = found === undefined;
    found ??= new DamageError({ file: "data/data.mdb", problem: "a page has a wrong checksum" });
    if (isNew) for (const listener of listeners) listener(found);
    throw found;
  };
  const unlessFound = <T>(change: () => T): T => (found === undefined ? change() : fail());
  const touch = (table: string, isHit: (key: Uint8Array) => boolean): void => {
    const row = rowOf();
    if (row?.table === table && isHit(row.key)) fail();
  };
  function* checked(table: string, rows: Iterable<TableEntry>): Generator<TableEntry, void> {
    for (const row of rows) {
      touch(table, (key) => equalBytes(key, row.key));
      yield row;
    }
  }
  const tableOf = (name: string): OrderedTable => {
    const table = storage.table(name);
    const at = (wanted: Uint8Array): OrderedTable => {
      touch(name, (key) => compareBytes(key, wanted) === 0);
      return table;
    };
    return {
      get: (key) => at(key).get(key),
      put: (key, value) => at(key).put(key, value),
      delete: (key) => at(key).delete(key),
      range: (from, to, options) => checked(name, table.range(from, to, options)),
      clear: () => {
        touch(name, () => true);
        table.clear();
      },
    };
  };
  return Object.assign(Object.create(storage) as OrderedStorage, {
    table: tableOf,
    write: (body) => unlessFound(() => storage.write(body)),
    flush: async (when) => unlessFound(() => storage.flush(when)),
    close: async () => unlessFound(() => storage.close()),
    snapshot: () => {
      const snapshot = unlessFound(() => storage.snapshot?.());
      const tables = [...(snapshot?.tables ?? [])].map(([name, rows]) => [name, checked(name, rows)] as const);
      return { tables: new Map(tables), release: () => snapshot?.release() };
    },
    onDamage: (listener) => void listeners.push(listener),
    *scrub() {
      if (rowOf() !== undefined) fail();
      yield;
    },
  } satisfies Partial<OrderedStorage>);
}
