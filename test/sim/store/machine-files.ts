// What a simulated machine keeps for its member: a disk, and the database in `data/`. The database is a MemoryStorage, which a file
// on the disk names. So it follows that directory when the member or a fault moves, removes or replaces it.
import { must, type Prng, text, utf8 } from "@keelson/base";
import { createMemoryDisk, MemoryStorage } from "@keelson/sim";
import type { DamagedRow } from "./damaged-index.ts";

export type Database = { readonly storage: MemoryStorage; damagedRow?: DamagedRow };

/** Files by their paths. */
export type FileCopies = ReadonlyMap<string, Uint8Array>;

export class MachineFiles {
  readonly disk = createMemoryDisk();
  readonly dataDir: string;
  readonly #databases: Database[] = [];

  constructor(dataDir: string) {
    this.dataDir = dataDir;
  }

  /** The one in `data/`. */
  get database(): Database | undefined {
    const bytes = this.read(this.#namePath);
    return bytes && this.#databases[Number(text(bytes))];
  }

  /** Creates an empty one if there is none. */
  openDatabase(): Database {
    if (this.database === undefined) this.disk.put(this.#namePath, this.#register(new MemoryStorage()));
    return must(this.database, "it was just created");
  }

  /** Undefined if there is no such file. The bytes are the file's own. */
  read(path: string): Uint8Array | undefined {
    return this.disk.has(path) ? this.disk.peek(path) : undefined;
  }

  /** The files at or below `path`, without those that the member has set aside. */
  list(path: string): string[] {
    return this.disk.paths().filter((file) => `${file}/`.startsWith(`${path}/`) && !file.includes("/damaged/"));
  }

  /** What a snapshot of the volume would have of these files now. */
  copy(path: string): FileCopies {
    const copyOf = (file: string): Uint8Array =>
      file === this.#namePath
        ? this.#register(must(this.database, "it has a name").storage.durableCopy())
        : this.disk.peek(file).slice();
    return new Map(this.list(path).map((file) => [file, copyOf(file)]));
  }

  /** Replaces what is at or below `path`. A running member keeps the files that it has open. */
  replace(path: string, files: FileCopies): void {
    for (const file of this.list(path)) this.disk.put(file, undefined);
    for (const [file, bytes] of files) this.disk.put(file, bytes);
  }

  /** The machine loses power. Returns how many files of the database were torn. */
  crash(diskPrng: Prng, storagePrng: Prng): number {
    const open = this.database;
    this.disk.crash(diskPrng);
    const hit = new Set([open, this.database]);
    return [...hit].reduce((torn, database) => torn + (database?.storage.crash(storagePrng) ?? 0), 0);
  }

  get #namePath(): string {
    return `${this.dataDir}/data/name`;
  }

  /** Returns its name. */
  #register(storage: MemoryStorage): Uint8Array {
    return utf8(String(this.#databases.push({ storage }) - 1));
  }
}
