// One immutable file of a LogDirectory. It is read from memory until it is written, and then through a mapping, which
// makes a read a copy without a system call. Where it cannot be mapped, each read opens the file.
import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { AppError, assert, messageOf } from "@keelson/base";
import type { StoredFile } from "@keelson/ports";
import type { FileMapping, mapFile } from "../node/map-file.ts";
import { mappedFilesMax } from "./limits.ts";

/** The files of one directory that are mapped, the oldest mapping first. */
export interface Mappings {
  readonly map: typeof mapFile;
  readonly files: Set<DirectoryFile>;
}

/** These errors are the process's or the system's, and say nothing about the file. */
const passingErrors: ReadonlySet<string | undefined> = new Set(["EMFILE", "ENFILE", "ENOMEM", "EAGAIN", "EINTR"]);

export class DirectoryFile implements StoredFile {
  readonly path: string;
  readonly size: number;
  /** The contents, until the disk has them. */
  unwritten: Uint8Array | undefined;
  readonly #mappings: Mappings;
  #mapping: FileMapping | undefined;
  #isClosed = false;

  constructor(path: string, size: number, mappings: Mappings) {
    this.path = path;
    this.size = size;
    this.#mappings = mappings;
  }

  read(offset: number, length: number): Uint8Array {
    const bytes = this.unwritten ?? this.#mapping?.bytes;
    return bytes === undefined ? this.#readFromDisk(offset, length) : bytes.subarray(offset, offset + length);
  }

  readU32(offset: number): number {
    const bytes = this.unwritten ?? this.#mapping?.bytes;
    return bytes === undefined ? littleEndian(this.#readFromDisk(offset, 4), 0) : littleEndian(bytes, offset);
  }

  checkPresence(): void {
    if (this.unwritten !== undefined) return;
    try {
      if (statSync(this.path).size < this.size) throw new Error("it is truncated");
    } catch (error) {
      throw this.#unreadable(error);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.unwritten = undefined;
    this.#unmap();
  }

  #readFromDisk(offset: number, length: number): Uint8Array {
    assert(!this.#isClosed, "a file is not read after its removal", { path: this.path });
    let descriptor: number | undefined;
    try {
      descriptor = openSync(this.path, "r");
      // Reading a mapping beyond the file's end would kill the process with SIGBUS.
      if (fstatSync(descriptor).size < this.size) throw new Error("it is truncated");
      if (this.#map(descriptor)) return this.read(offset, length);
      const bytes = new Uint8Array(length);
      return bytes.subarray(0, readSync(descriptor, bytes, 0, length, offset));
    } catch (error) {
      throw this.#unreadable(error);
    } finally {
      if (descriptor !== undefined) closeSync(descriptor);
    }
  }

  #unreadable(cause: unknown): AppError {
    const retryable = passingErrors.has((cause as NodeJS.ErrnoException).code);
    return new AppError("file.unreadable", `cannot read ${this.path}: ${messageOf(cause)}`, { cause, retryable });
  }

  #map(descriptor: number): boolean {
    const { map, files } = this.#mappings;
    const [oldest] = files;
    if (oldest !== undefined && files.size >= mappedFilesMax) oldest.#unmap();
    this.#mapping = map(descriptor, this.size);
    if (this.#mapping !== undefined) files.add(this);
    return this.#mapping !== undefined;
  }

  #unmap(): void {
    this.#mapping?.unmap();
    this.#mapping = undefined;
    this.#mappings.files.delete(this);
  }
}

function littleEndian(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
  return (low | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24)) >>> 0;
}
