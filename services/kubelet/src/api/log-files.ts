// Reads the log of one container run as a single byte stream: the rotated files (`0.log.<time>`), then the active file
// (`0.log`). When the active file is rotated, a following reader finishes it and continues with the new one.
// Under Docker, the active file is a symlink to a file that Docker itself rotates or truncates.
import { AppError, emptyBytes, equalBytes, isDockerLogRecord } from "@keelson/base";
import type { Disk, DiskFile } from "@keelson/ports";
import { LogTail } from "@keelson/pods";
import { logReadBytesMax } from "../limits.ts";

const newline = 10;

export class LogFiles {
  readonly #disk: Disk;
  readonly #folder: string;
  /** Name of the file that is being written. */
  readonly #current: string;
  /** Files still to read, ending with the active one; undefined before the first read. */
  #next: string[] | undefined;
  /** Offset at which to start reading the next file. */
  #start = 0;
  #file: DiskFile | undefined;
  #offset = 0;
  /** The rotated files that existed when the active file was opened. */
  #rotated: readonly string[] = [];
  /** The first record of the open file, which identifies it; empty unless Docker writes the file. */
  #firstRecord: Uint8Array | undefined;

  constructor(disk: Disk, path: string) {
    const slash = path.lastIndexOf("/");
    this.#disk = disk;
    this.#folder = path.slice(0, slash);
    this.#current = path.slice(slash + 1);
  }

  /** Begins with the last `lines` written lines. Resolves with the number of bytes that they take in the files. */
  async seekTail(lines: number): Promise<number> {
    const names = [...(await this.#listRotated()), this.#current];
    const finder = new LogTail(lines);
    const sizes: number[] = [];
    let fromEnd = lines === 0 ? 0 : undefined;
    for (const name of names.toReversed()) {
      const file = await this.#open(name);
      const size = (await file?.size()) ?? 0;
      sizes.push(size);
      if (file !== undefined && fromEnd === undefined) fromEnd = await findTail(finder, file, size);
      await file?.close();
      if (fromEnd !== undefined) break;
    }
    const tailBytes = fromEnd ?? finder.begin() ?? sizes.reduce((sum, size) => sum + size, 0);
    let left = tailBytes;
    let back = 0;
    while (left > (sizes[back] ?? left)) left -= sizes[back++] ?? 0;
    this.#next = names.slice(names.length - 1 - back);
    this.#start = (sizes[back] ?? 0) - left;
    return tailBytes;
  }

  /** Opens the first file now, so that it stays readable if it is deleted. */
  async open(): Promise<void> {
    if (this.#file === undefined) await this.#openNext();
  }

  /** The next bytes; empty when there are none now. */
  async read(): Promise<Uint8Array> {
    for (;;) {
      if (this.#file === undefined && !(await this.#openNext())) return emptyBytes;
      const piece = await this.#readOn();
      if (piece.length > 0) return piece;
      if (this.#next?.length === 0) {
        const fresh = (await this.#listRotated()).filter((name) => !this.#rotated.includes(name));
        // The runtime keeps writing to the rotated file until the new one exists.
        const hasSuccessor =
          fresh.length > 0 ? await this.#disk.exists(`${this.#folder}/${this.#current}`) : await this.#isReplaced();
        if (!hasSuccessor) return emptyBytes;
        const last = await this.#readOn();
        if (last.length > 0) return last;
        this.#next = [...fresh.slice(1), this.#current];
      }
      await this.close();
    }
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  async #readOn(): Promise<Uint8Array> {
    const piece = (await this.#file?.read(this.#offset, logReadBytesMax)) ?? emptyBytes;
    this.#offset += piece.length;
    return piece;
  }

  /** Whether Docker has begun a new file under the active name. */
  async #isReplaced(): Promise<boolean> {
    if (this.#firstRecord === undefined && this.#offset > 0) {
      const head = (await this.#file?.read(0, logReadBytesMax)) ?? emptyBytes;
      const length = isDockerLogRecord(head) ? head.indexOf(newline) + 1 || head.length : 0;
      if (head.length > 0) this.#firstRecord = Uint8Array.from(head.subarray(0, length));
    }
    const known = this.#firstRecord;
    if (known === undefined || known.length === 0) return false;
    const file = await this.#open(this.#current);
    try {
      return file !== undefined && !equalBytes(await file.read(0, known.length), known);
    } finally {
      await file?.close();
    }
  }

  /** False when there is no file to read yet. */
  async #openNext(): Promise<boolean> {
    const before = await this.#listRotated();
    this.#next ??= [...before, this.#current];
    for (const name of [...this.#next]) {
      const file = await this.#open(name);
      if (file === undefined && name === this.#current) return false;
      this.#next.shift();
      if (file === undefined) continue;
      if (name === this.#current) {
        this.#rotated = await this.#listRotated();
        const meanwhile = this.#rotated.filter((other) => !before.includes(other));
        if (meanwhile.length > 0) {
          // The file that we meant to open has been rotated meanwhile.
          await file.close();
          this.#next = [...meanwhile, this.#current];
          return await this.#openNext();
        }
      }
      this.#file = file;
      this.#firstRecord = undefined;
      this.#offset = this.#start;
      this.#start = 0;
      return true;
    }
    return false;
  }

  /** Lists the rotated files, oldest first; their names end with a timestamp. */
  async #listRotated(): Promise<readonly string[]> {
    if (!(await this.#disk.exists(this.#folder))) return [];
    return (await this.#disk.list(this.#folder)).filter((name) => name.startsWith(`${this.#current}.`));
  }

  async #open(name: string): Promise<DiskFile | undefined> {
    try {
      return await this.#disk.open(`${this.#folder}/${name}`, { readOnly: true });
    } catch (error) {
      if (error instanceof AppError && error.code === "disk.not-found") return undefined;
      throw error;
    }
  }
}

/** The tail's offset from the end of the whole log; undefined if it does not begin in this file. */
async function findTail(finder: LogTail, file: DiskFile, size: number): Promise<number | undefined> {
  for (let end = size; end > 0; end -= logReadBytesMax) {
    const start = Math.max(0, end - logReadBytesMax);
    const found = finder.push(await file.read(start, end - start));
    if (found !== undefined) return found;
  }
  return undefined;
}
