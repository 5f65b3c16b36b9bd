// Snapshots of the tables: the database's last commit under the changes that were in memory when the snapshot began. While
// that commit is held, lmdb cannot reuse the pages that later ones free. So a snapshot expires when the file has grown too
// much, and before the environment is closed.
import { AppError } from "@keelson/base";
import type { TableEntry, TablesSnapshot } from "@keelson/ports";
import type { CheckedDatabase } from "./checked-database.ts";
import { databaseBytes, type Root } from "./environment.ts";
import { snapshotGrowthBytesMax } from "./limits.ts";
import type { LmdbTable } from "./lmdb-table.ts";

type Rows = Generator<TableEntry, void>;
type OpenSnapshot = { readonly letGo: () => void; readonly cursors: Rows[]; readonly databaseBytes: number };

export class TableSnapshots {
  readonly #open = new Set<OpenSnapshot>();

  take(database: CheckedDatabase, tables: ReadonlyMap<string, LmdbTable>): TablesSnapshot {
    const snapshot: OpenSnapshot = {
      databaseBytes: databaseBytes(database.root),
      letGo: database.hold(),
      cursors: [],
    };
    this.#open.add(snapshot);
    const frozen = new Map<string, Iterable<TableEntry>>();
    for (const [name, table] of tables) {
      const rows = table.freeze();
      snapshot.cursors.push(rows);
      frozen.set(name, this.#unlessExpired(snapshot, rows));
    }
    return { tables: frozen, release: () => this.#release(snapshot) };
  }

  /** Call it after each commit. A snapshot may not cost more space than the disk has left. */
  limitGrowth(root: Root, roomBytes: number): void {
    for (const snapshot of this.#open) {
      if (databaseBytes(root) - snapshot.databaseBytes > Math.min(snapshotGrowthBytesMax, roomBytes))
        this.#release(snapshot);
    }
  }

  expireAll(): void {
    for (const snapshot of this.#open) this.#release(snapshot);
  }

  /** Releasing a snapshot ends its cursors early, which must not look like the end of a table. */
  *#unlessExpired(snapshot: OpenSnapshot, rows: Rows): Rows {
    yield* rows;
    if (!this.#open.has(snapshot))
      throw new AppError("storage.snapshot-expired", "the snapshot of the tables has expired");
  }

  #release(snapshot: OpenSnapshot): void {
    if (!this.#open.delete(snapshot)) return;
    for (const cursor of snapshot.cursors) cursor.return();
    snapshot.letGo();
  }
}
