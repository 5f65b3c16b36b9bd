// A log file that rotates by size. Rotated files are named after the time of rotation, as upstream does: `audit.log`
// becomes `audit-2026-01-31T08-00-00.000.log`. Lines that arrive during a write are batched into the next one.
import { AppError, concatBytes, messageOf, utf8 } from "@keelson/base";
import type { Clock, Disk, DiskFile, Logger } from "@keelson/ports";

export type LogFileOptions = {
  readonly path: string;
  readonly bytesMax: number;
  /** 0 means no limit. */
  readonly backupsMax: number;
  /** 0 means no limit. */
  readonly daysMax: number;
  /** Compresses rotated files with gzip; undefined disables compression. */
  readonly compress: ((bytes: Uint8Array) => Promise<Uint8Array>) | undefined;
};

type World = { readonly disk: Disk; readonly clock: Clock; readonly logger: Logger };
type Backup = { readonly name: string; readonly endedMs: number; readonly isCompressed: boolean };

const dayMs = 86_400_000;
const copyBytes = 1024 * 1024;

export class LogFile {
  readonly #options: LogFileOptions;
  readonly #world: World;
  readonly #directory: string;
  /** `audit` and `.log`. */
  readonly #stem: string;
  readonly #extension: string;
  #file: { readonly handle: DiskFile; bytes: number } | undefined;
  #lines: string[] = [];
  #next: Promise<void> | undefined;
  #last: Promise<void> = Promise.resolve();

  constructor(options: LogFileOptions, world: World) {
    this.#options = options;
    this.#world = world;
    const slash = options.path.lastIndexOf("/");
    const name = options.path.slice(slash + 1);
    const dot = name.lastIndexOf(".");
    this.#directory = slash < 0 ? "." : options.path.slice(0, slash) || "/";
    this.#stem = dot <= 0 ? name : name.slice(0, dot);
    this.#extension = dot <= 0 ? "" : name.slice(dot);
  }

  /** Resolves once the lines are written; rejects with an AppError of the disk. */
  append(lines: readonly string[]): Promise<void> {
    this.#lines.push(...lines);
    if (this.#next === undefined) {
      const before = this.#last;
      this.#next = before.then(() => this.#write());
      this.#last = this.#next.catch(() => undefined); // reported to the callers of append
    }
    return this.#next;
  }

  async close(): Promise<void> {
    await this.#last;
    await this.#file?.handle.close();
    this.#file = undefined;
  }

  async #write(): Promise<void> {
    const lines = this.#lines;
    this.#lines = [];
    this.#next = undefined;
    let file = await this.#open();
    let piece: Uint8Array[] = [];
    let bytes = 0;
    const flush = async (): Promise<void> => {
      await file.handle.write(concatBytes(piece), file.bytes);
      file.bytes += bytes;
      piece = [];
      bytes = 0;
    };
    for (const line of lines) {
      const encoded = utf8(`${line}\n`);
      if (file.bytes + bytes + encoded.length > this.#options.bytesMax && file.bytes + bytes > 0) {
        await flush();
        await this.#rotate();
        file = await this.#open();
      }
      piece.push(encoded);
      bytes += encoded.length;
    }
    await flush();
  }

  async #open(): Promise<{ readonly handle: DiskFile; bytes: number }> {
    if (this.#file === undefined) {
      const { disk } = this.#world;
      if (!(await disk.exists(this.#directory))) await disk.makeDirectory(this.#directory);
      const handle = await disk.open(this.#options.path, { create: true });
      this.#file = { handle, bytes: await handle.size() };
    }
    return this.#file;
  }

  async #rotate(): Promise<void> {
    const { clock, disk } = this.#world;
    await this.#file?.handle.close();
    this.#file = undefined;
    const time = new Date(clock.wallMs()).toISOString().slice(0, -1).replaceAll(":", "-");
    await disk.rename(this.#options.path, this.#place(`${this.#stem}-${time}${this.#extension}`));
    try {
      await this.#tidy();
    } catch (error) {
      // A failed cleanup must not stop new lines from being written.
      if (!(error instanceof AppError)) throw error;
      this.#world.logger.log("warn", "failed to clean up rotated audit logs", { cause: messageOf(error) });
    }
  }

  async #tidy(): Promise<void> {
    const { backupsMax, daysMax, compress } = this.#options;
    const { clock, disk } = this.#world;
    const names = await disk.list(this.#directory);
    const backups = names.flatMap((name) => this.#backupOf(name) ?? []).sort((a, b) => b.endedMs - a.endedMs);
    const oldestMs = daysMax === 0 ? 0 : clock.wallMs() - daysMax * dayMs;
    for (const [index, backup] of backups.entries()) {
      if ((backupsMax > 0 && index >= backupsMax) || backup.endedMs < oldestMs)
        await disk.remove(this.#place(backup.name));
      else if (compress !== undefined && !backup.isCompressed) await this.#compressed(backup.name, compress);
    }
  }

  #backupOf(name: string): Backup | undefined {
    const isCompressed = name.endsWith(".gz");
    const plain = isCompressed ? name.slice(0, -3) : name;
    if (!plain.startsWith(`${this.#stem}-`) || !plain.endsWith(this.#extension)) return undefined;
    const time = plain.slice(this.#stem.length + 1, plain.length - this.#extension.length);
    const match = /^(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d\.\d{3})$/.exec(time);
    if (match === null) return undefined;
    const endedMs = Date.parse(`${match[1]}T${match[2]}:${match[3]}:${match[4]}Z`);
    return Number.isNaN(endedMs) ? undefined : { name, endedMs, isCompressed };
  }

  /** Compresses in chunks: concatenated gzip members form a valid gzip file. */
  async #compressed(name: string, compress: (bytes: Uint8Array) => Promise<Uint8Array>): Promise<void> {
    const { disk } = this.#world;
    const from = await disk.open(this.#place(name));
    const to = await disk.open(this.#place(`${name}.gz`), { create: true });
    let written = 0;
    for (let at = 0; ; at += copyBytes) {
      const piece = await from.read(at, copyBytes);
      if (piece.length === 0) break;
      const packed = await compress(piece);
      await to.write(packed, written);
      written += packed.length;
    }
    await to.truncate(written);
    await to.close();
    await from.close();
    await disk.remove(this.#place(name));
  }

  #place(name: string): string {
    return `${this.#directory === "/" ? "" : this.#directory}/${name}`;
  }
}
