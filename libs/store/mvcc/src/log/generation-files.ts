// The files of one generation of tables. Their names in the storage begin with the generation.
import type { StorageFiles, StoredFile } from "@keelson/ports";

export class GenerationFiles implements StorageFiles {
  readonly #all: StorageFiles;
  readonly #prefix: string;

  constructor(all: StorageFiles, generation: string) {
    this.#all = all;
    this.#prefix = `${generation}.`;
  }

  get roomBytes(): number {
    return this.#all.roomBytes;
  }

  list(): readonly string[] {
    return this.#all.list().flatMap((name) => (name.startsWith(this.#prefix) ? [name.slice(this.#prefix.length)] : []));
  }

  open(name: string): StoredFile | undefined {
    return this.#all.open(this.#prefix + name);
  }

  create(name: string, parts: readonly Uint8Array[]): void {
    this.#all.create(this.#prefix + name, parts);
  }

  remove(name: string): void {
    this.#all.remove(this.#prefix + name);
  }

  hold(): () => void {
    return this.#all.hold();
  }

  clear(): void {
    for (const name of this.list()) this.remove(name);
  }
}
