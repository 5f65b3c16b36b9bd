// StorageFiles in memory, with the worst that the port allows in a crash: a file that no flush has covered is missing,
// cut short or has lost a part, and a removed one may be back.
import { AppError, assert, concatBytes, must, type Prng } from "@keelson/base";
import type { StorageFiles, StoredFile } from "@keelson/ports";

export class MemoryFiles implements StorageFiles {
  roomBytes = Number.POSITIVE_INFINITY;
  #files = new Map<string, Uint8Array>();
  #durable: ReadonlyMap<string, Uint8Array> = new Map();
  /** The files of the flush before the last one. Those that were removed since may not be unlinked yet. */
  #earlier: ReadonlyMap<string, Uint8Array> = new Map();
  #holds = 0;
  readonly #torn = new WeakSet<Uint8Array>();
  readonly #harmed = new WeakSet<Uint8Array>();
  /** The files that were deleted behind their user's back. What it has open stays readable. */
  readonly #deleted = new Set<string>();
  readonly #onChange: (undo: () => void) => void;

  constructor(onChange: (undo: () => void) => void) {
    this.#onChange = onChange;
  }

  get bytes(): number {
    return this.#files.values().reduce((sum, { length }) => sum + length, 0);
  }

  /** The files that a crash has torn, and nobody has removed. */
  get torn(): readonly string[] {
    return [...this.#files].flatMap(([name, bytes]) => (this.#torn.has(bytes) ? [name] : []));
  }

  list(): readonly string[] {
    return [...this.#files.keys()];
  }

  open(name: string): StoredFile | undefined {
    const bytes = this.#files.get(name);
    if (bytes === undefined) return undefined;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const read = (offset: number, length: number): Uint8Array => {
      assert(
        this.#holds > 0 || this.#files.has(name) || this.#deleted.has(name),
        "a file is not read after its removal",
        { name },
      );
      return bytes.subarray(offset, offset + length);
    };
    const checkPresence = (): void => {
      if (this.#deleted.has(name)) throw new AppError("file.unreadable", `${name} is missing`);
    };
    return { size: bytes.length, read, readU32: (offset) => view.getUint32(offset, true), checkPresence };
  }

  create(name: string, parts: readonly Uint8Array[]): void {
    assert(!this.#files.has(name), "a file has a new name", { name });
    this.#deleted.delete(name);
    this.#onChange(() => void this.#files.delete(name));
    this.#files.set(name, concatBytes(parts).slice());
  }

  remove(name: string): void {
    if (this.#deleted.delete(name) && !this.#files.has(name)) return;
    const bytes = must(this.#files.get(name), "a removed file exists");
    this.#onChange(() => void this.#files.set(name, bytes));
    this.#files.delete(name);
  }

  hold(): () => void {
    let isHeld = true;
    this.#holds++;
    return () => {
      if (isHeld) this.#holds--;
      isHeld = false;
    };
  }

  /** Captures the files, which become durable when the returned function is called. */
  beginFlush(): () => void {
    const files = new Map(this.#files);
    return () => {
      this.#earlier = this.#durable;
      this.#durable = files;
    };
  }

  /** Returns how many files were torn. Without `prng`, exactly the durable files are left. */
  crash(prng?: Prng): number {
    const left = new Map(this.#durable);
    let tornFiles = 0;
    for (const [name, bytes] of this.#earlier) if (!left.has(name) && prng?.chance(0.5) === true) left.set(name, bytes);
    for (const [name, bytes] of this.#files) {
      if (left.has(name) || prng === undefined || prng.chance(0.2)) continue;
      const end = prng.below(bytes.length + 1);
      const torn = prng.chance(0.5) ? bytes.slice(0, end) : bytes.slice().fill(0, end >> 1, end);
      this.#torn.add(torn);
      left.set(name, torn);
      tornFiles++;
    }
    this.#files = left;
    return tornFiles;
  }

  /** Flips a bit of a file for good, as a faulty disk does. */
  flip(name: string, offset: number, bit: number): void {
    const bytes = must(this.#files.get(name), "a damaged file exists");
    bytes[offset] = (bytes[offset] ?? 0) ^ (1 << bit);
    this.#harmed.add(bytes);
  }

  /** Truncates a file for good. Without `length` it is deleted. */
  cut(name: string, length: number | undefined): void {
    const bytes = length === undefined ? undefined : must(this.#files.get(name), "it exists").slice(0, length);
    if (bytes === undefined) this.#deleted.add(name);
    else this.#harmed.add(bytes);
    const cut = (files: ReadonlyMap<string, Uint8Array>): Map<string, Uint8Array> => {
      const left = new Map(files);
      if (bytes === undefined) left.delete(name);
      else if (left.has(name)) left.set(name, bytes);
      return left;
    };
    this.#files = cut(this.#files);
    this.#durable = cut(this.#durable);
    this.#earlier = cut(this.#earlier);
  }

  /** True from `flip` or `cut` until its user has removed the file durably. */
  isHarmed(name: string): boolean {
    const versions = [this.#files, this.#durable].map((files) => files.get(name));
    return this.#deleted.has(name) || versions.some((bytes) => bytes !== undefined && this.#harmed.has(bytes));
  }

  /** The files that a crash would leave for certain. */
  get durable(): ReadonlyMap<string, Uint8Array> {
    return this.#durable;
  }
}
