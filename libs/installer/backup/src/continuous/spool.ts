// Segments that a restore has downloaded and decrypted, in one scratch file. Once they are there, nothing that happens
// to the location can make the restore fail half way.
import { type FileHandle, open } from "node:fs/promises";
import type { ArchivedRevision } from "@keelson/archive";
import { assert } from "@keelson/base";
import type { ListedFile } from "./names.ts";
import { decodePart, type Part } from "./parts.ts";

type Entry = {
  readonly first: number;
  readonly last: number;
  readonly offset: number;
  readonly bytes: number;
  readonly listed: ListedFile;
  readonly name: string;
};

export class Spool {
  readonly #path: string;
  readonly #entries: Entry[] = [];
  #file: FileHandle | undefined;
  #bytes = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** `name` is the path or URL of the file that the part is from. */
  async add({ first, last, contents }: Part, listed: ListedFile, name: string): Promise<void> {
    this.#file ??= await open(this.#path, "wx", 0o600);
    await this.#file.writeFile(contents);
    this.#entries.push({ first, last, offset: this.#bytes, bytes: contents.length, listed, name });
    this.#bytes += contents.length;
  }

  /** Ends the writing. */
  async close(): Promise<void> {
    await this.#file?.close();
  }

  /** The revisions after `after`, up to `last`, each once and in order. They must all have been added. */
  async *revisions(after: number, last: number): AsyncGenerator<readonly ArchivedRevision[]> {
    if (after >= last) return;
    const file = await open(this.#path, "r");
    try {
      let reached = after;
      for (const entry of this.#entries.toSorted((a, b) => a.first - b.first)) {
        if (entry.last <= reached || entry.first > last) continue;
        assert(entry.first <= reached + 1, "a restore skips no revision", { reached, next: entry.first });
        const contents = new Uint8Array(entry.bytes);
        await file.read(contents, 0, entry.bytes, entry.offset);
        const revisions = decodePart({ ...entry, contents }, entry.listed, entry.name);
        yield revisions.filter(({ revision }) => revision > reached && revision <= last);
        reached = Math.min(entry.last, last);
      }
      assert(reached === last, "a restore reaches the revision that it names", { reached, last });
    } finally {
      await file.close();
    }
  }
}
