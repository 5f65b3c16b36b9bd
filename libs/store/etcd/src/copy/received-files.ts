// The files of a copy that is not installed yet. They are in the generation that is not current, and outlive a failed
// transfer and a restart, so that the next transfer need not bring them again. Each has a row in the root table. The row is
// committed only after the file is durable, so it tells a whole file from one that a crash has torn.
// Methods that change anything run inside a write.
import { prefixEnd, text, utf8 } from "@keelson/base";
import { clearTables, type Generation, openTables } from "@keelson/mvcc";
import type { OrderedStorage, StorageFiles, StoredFile } from "@keelson/ports";

const rowPrefix = "received/";

export class ReceivedFiles {
  readonly #storage: OrderedStorage;
  readonly #generation: Generation;

  constructor(storage: OrderedStorage, generation: Generation) {
    this.#storage = storage;
    this.#generation = generation;
  }

  list(): string[] {
    const rows = this.#storage.table("root").range(utf8(rowPrefix), prefixEnd(utf8(rowPrefix)));
    return Array.from(rows, ({ key }) => text(key).slice(rowPrefix.length));
  }

  open(name: string): StoredFile | undefined {
    return this.#files.open(name);
  }

  add(name: string, parts: readonly Uint8Array[]): void {
    this.remove(name);
    this.#files.create(name, parts);
    this.#storage.table("root").put(utf8(rowPrefix + name), Uint8Array.of(1));
  }

  remove(name: string): void {
    if (this.open(name) !== undefined) this.#files.remove(name);
    this.#storage.table("root").delete(utf8(rowPrefix + name));
  }

  /** Empties the generation, except for the received files. */
  clearAllElse(): void {
    clearTables(openTables(this.#storage, this.#generation), new Set(this.list()));
  }

  /** Leaves the files to their generation, which is about to become current or to be emptied. */
  forget(): void {
    for (const name of this.list()) this.#storage.table("root").delete(utf8(rowPrefix + name));
  }

  get #files(): StorageFiles {
    return openTables(this.#storage, this.#generation).files;
  }
}
