// Reads data.mdb with system calls, into memory of its own. Unlike in lmdb's mapping, bytes cannot change there after they
// were checked, and a file that was cut gives an error instead of SIGBUS.
import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { crc32c, messageOf } from "@keelson/base";
import { DamageError, type DamageListener } from "@keelson/ports";
import { pageCacheBytes, readAheadBytes } from "../limits.ts";
import { Page, pageHeaderBytes } from "./page.ts";

/** What is remembered of a page, or of a value in overflow pages, once tree-checker.ts has accepted it. */
export interface CheckedPage {
  readonly kind: "branch" | "leaf" | "overflow";
  readonly number: number;
  readonly pageCount: number;
  /** The length of the page, or of the value. */
  readonly length: number;
  /** A hash of where it belongs: its table, and the bounds of its keys. */
  readonly place: number;
  /** The CRC-32C of its bytes, continued from `place`. */
  readonly checksum: number;
  /** The sum of the checksums of all rows in and below it. */
  readonly rowSum: number;
  /** Those of a branch in order, or the overflow values of a leaf. */
  readonly children: readonly CheckedPage[];
  /** The last check of the database that has reached it. */
  lastCheck: number;
  cached: Page | undefined;
}

type Slot = { readonly page: Page; owner: CheckedPage | undefined };

export function damagedDatabase(problem: string): DamageError {
  return new DamageError({ file: "data/data.mdb", problem });
}

/** Its methods throw DamageError. */
export class PageFile {
  readonly pageBytes: number;
  readonly #path: string;
  #descriptor: number;
  readonly #onDamage: DamageListener;
  /** The cache: a ring of buffers, in which the oldest is used again. */
  readonly #slots: Slot[] = [];
  #slot = -1;

  constructor(path: string, pageBytes: number, onDamage: DamageListener) {
    this.pageBytes = pageBytes;
    this.#path = path;
    this.#descriptor = openSync(path, "r");
    this.#onDamage = onDamage;
  }

  get size(): number {
    return fstatSync(this.#descriptor).size;
  }

  /** A branch or a leaf. The result is valid until the next call on this file. */
  page(checked: CheckedPage): Page {
    if (checked.cached !== undefined) return checked.cached;
    const page = this.pageUnchecked(checked.number);
    this.#check(checked, page.bytes);
    this.keepLast(checked);
    return page;
  }

  /** The result is valid until the next call of this method or of `page`. */
  pageUnchecked(number: number): Page {
    this.#slot = (this.#slot + 1) % Math.ceil(pageCacheBytes / this.pageBytes);
    const slot = (this.#slots[this.#slot] ??= { page: new Page(this.pageBytes), owner: undefined });
    if (slot.owner !== undefined) slot.owner.cached = undefined;
    slot.owner = undefined;
    this.readUnchecked(slot.page.bytes, number * this.pageBytes);
    return slot.page;
  }

  /** Caches the last result of `pageUnchecked`, which has been checked since. */
  keepLast(checked: CheckedPage): void {
    const slot = this.#slots[this.#slot] as Slot;
    slot.owner = checked;
    checked.cached = slot.page;
  }

  /** Reads a page or an overflow value from the file, even if it is cached. `out` has its length. */
  read(checked: CheckedPage, out: Uint8Array): Uint8Array {
    this.readUnchecked(out, checked.number * this.pageBytes + (checked.kind === "overflow" ? pageHeaderBytes : 0));
    this.#check(checked, out);
    return out;
  }

  readUnchecked(out: Uint8Array, position: number): void {
    if (this.#readUpTo(out, position) < out.length) throw this.damaged(`it ends before byte ${position + out.length}`);
  }

  /** Has the kernel cache the file. Following the trees through one that it lacks would take a seek for each page. */
  *readAhead(bytes: number): Generator<void, void> {
    const buffer = new Uint8Array(Math.min(bytes, readAheadBytes));
    for (let at = 0; at < bytes; at += buffer.length) {
      if (this.#readUpTo(buffer, at) < buffer.length) return;
      yield;
    }
  }

  /** Reads do not notice that another program has removed or replaced the file, but the next start would. */
  checkPresence(bytesMin: number): void {
    const open = fstatSync(this.#descriptor, { bigint: true });
    const named = statSync(this.#path, { bigint: true, throwIfNoEntry: false });
    if (named?.ino !== open.ino) throw this.damaged("it was removed or replaced");
    if (open.size < bytesMin) throw this.damaged(`it has ${open.size} bytes instead of ${bytesMin}`);
  }

  /** Reports damage, and returns the error to throw. */
  damaged(problem: string): DamageError {
    const error = damagedDatabase(problem);
    this.#onDamage(error);
    return error;
  }

  close(): void {
    closeSync(this.#descriptor);
    this.#descriptor = -1; // a late read must fail, and not reach the next file with this number
  }

  #check({ number, place, checksum }: CheckedPage, bytes: Uint8Array): void {
    if ((crc32c(bytes, place) | 0) !== checksum) throw this.damaged(`page ${number} has a wrong checksum`);
  }

  #readUpTo(out: Uint8Array, position: number): number {
    try {
      return readSync(this.#descriptor, out, 0, out.length, position);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EIO") throw error;
      throw this.damaged(`the disk cannot read byte ${position}: ${messageOf(error)}`);
    }
  }
}
