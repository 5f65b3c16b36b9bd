// Keeps damaged files as evidence, in `damaged/` of the data directory and of the WAL's. Each directory holds one copy of a
// name: the database, the archive, the WAL, and the last file that was mended in place. Nothing reads them again.
import { archiveDirectory } from "@keelson/archive";
import type { Disk } from "@keelson/ports";
import { isDiskFull, peerRecordsFile } from "@keelson/replication";
import { parseSegmentName } from "@keelson/wal";
import { progressFile } from "../replica/lag.ts";

export const setAsideDirectory = "damaged";

export class SetAside {
  readonly #disk: Disk;
  readonly #dataDir: string;
  readonly #walDir: string;

  constructor(disk: Disk, { dataDir, walDir }: { readonly dataDir: string; readonly walDir: string }) {
    this.#disk = disk;
    this.#dataDir = dataDir;
    this.#walDir = walDir;
  }

  async exists(): Promise<boolean> {
    const found = await Promise.all(this.#places.map((place) => this.#disk.exists(place)));
    return found.includes(true);
  }

  /** The storage must be closed. */
  database(): Promise<void> {
    return this.#move(this.#dataDir, ["data"]);
  }

  peerRecords(): Promise<void> {
    return this.#move(this.#walDir, [peerRecordsFile]);
  }

  /** The segments before this one, oldest first. */
  async segmentsBefore(sequence: number): Promise<void> {
    const names = (await this.#disk.exists(this.#walDir)) ? await this.#disk.list(this.#walDir) : [];
    const segments = names.filter((name) => (parseSegmentName(name) ?? sequence) < sequence);
    if (segments.length === 0) return;
    const place = `${this.#walDir}/${setAsideDirectory}`;
    for (const name of (await this.#disk.exists(place)) ? await this.#disk.list(place) : [])
      if (parseSegmentName(name) !== undefined) await this.#disk.remove(`${place}/${name}`);
    await this.#move(this.#walDir, segments);
  }

  /** All that a member has stored, except its identity. */
  async member(): Promise<void> {
    await this.segmentsBefore(Number.POSITIVE_INFINITY);
    await this.peerRecords();
    await this.#move(this.#dataDir, ["data", archiveDirectory, progressFile]);
  }

  /** Copies a small file that is about to be replaced. A full disk does without. */
  async copy(from: string, name: string): Promise<void> {
    const disk = this.#disk;
    const place = `${this.#dataDir}/${setAsideDirectory}`;
    if (!(await disk.exists(from))) return;
    try {
      const source = await disk.open(from, { readOnly: true });
      const bytes = await source.read(0, await source.size()).finally(() => source.close());
      await disk.makeDirectory(place);
      await disk.remove(`${place}/${name}`);
      const copy = await disk.open(`${place}/${name}`, { create: true });
      await copy.write(bytes, 0).finally(() => copy.close());
    } catch (error) {
      if (!isDiskFull(error)) throw error;
    }
  }

  /** Durable when it resolves. */
  async remove(): Promise<void> {
    for (const directory of [this.#dataDir, this.#walDir]) {
      const place = `${directory}/${setAsideDirectory}`;
      if (!(await this.#disk.exists(place))) continue;
      await this.#disk.remove(place);
      await this.#disk.syncDirectory(directory);
    }
  }

  get #places(): readonly string[] {
    return [this.#dataDir, this.#walDir].map((directory) => `${directory}/${setAsideDirectory}`);
  }

  async #move(directory: string, names: readonly string[]): Promise<void> {
    const disk = this.#disk;
    const place = `${directory}/${setAsideDirectory}`;
    for (const name of names) {
      if (!(await disk.exists(`${directory}/${name}`))) continue;
      await disk.makeDirectory(place);
      await disk.remove(`${place}/${name}`);
      await disk.rename(`${directory}/${name}`, `${place}/${name}`);
      await disk.syncDirectory(place);
      await disk.syncDirectory(directory);
    }
  }
}
