// The immutable files beside an lmdb environment. Rows refer to them, so two orders make every crash safe:
//   1. A file and its name are synced before the commit that follows its creation.
//   2. A file is unlinked after the commit that follows its removal is synced.
// A crash therefore leaves at worst files that no row refers to. Files are written in the background, at most two at a
// time, so that the WAL finds a free thread.
import { constants, existsSync, readdirSync, statSync } from "node:fs";
import { mkdir, open, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { assert, must } from "@keelson/base";
import type { StorageFiles, StoredFile } from "@keelson/ports";
import { syncDirectory } from "../node/directories.ts";
import { isOutOfSpace } from "../node/free-space.ts";
import { mapFile } from "../node/map-file.ts";
import { DirectoryFile, type Mappings } from "./directory-file.ts";
import { busyFileBuffersMax, commitSpareBytes, fileBufferBytes, fileBuffersMax } from "./limits.ts";

export interface LogDirectoryOptions {
  readonly path: string;
  readonly freeDiskBytes: () => number;
  /** Gets the error of a background write or removal, unless that is a full disk. */
  readonly onFailure: (error: unknown) => void;
  readonly map?: typeof mapFile;
}

/** The changes that belong to one commit. */
export interface FileChanges {
  readonly created: readonly DirectoryFile[];
  readonly removed: readonly DirectoryFile[];
}

/** Opening does not truncate, because a removed file of the same name may still be mapped. */
const writeFlags = constants.O_WRONLY | constants.O_CREAT | constants.O_DSYNC;

export class LogDirectory implements StorageFiles {
  readonly #options: LogDirectoryOptions;
  readonly #mappings: Mappings;
  readonly #files = new Map<string, DirectoryFile>();
  /** The newest file of each path, until it is unlinked. A removed name may be created again before that. */
  readonly #owners = new Map<string, DirectoryFile>();
  /** The changes that no finished commit has. */
  readonly #created = new Set<DirectoryFile>();
  readonly #removed = new Set<DirectoryFile>();
  /** Files whose removal is durable. */
  readonly #obsolete = new Set<DirectoryFile>();
  /** The paths that each reader holds. */
  readonly #holds = new Set<ReadonlySet<string>>();
  /** Buffers are reused, because V8 answers a stream of large ones with full garbage collections. */
  readonly #spareBuffers: ArrayBufferLike[] = [];
  /** The last operation on the disk. */
  #queue: Promise<unknown> = Promise.resolve();
  /** The write that may outlast its place in the queue. Only the next such write does not wait for it. */
  #earlyWrite: { readonly file?: DirectoryFile; readonly done?: Promise<unknown> } = {};
  #isDirectorySynced = false;
  #bytes = 0;
  #uncommittedBytes = 0;
  #unwrittenBytes = 0;

  constructor(options: LogDirectoryOptions) {
    this.#options = options;
    this.#mappings = { map: options.map ?? mapFile, files: new Set() };
    for (const name of existsSync(options.path) ? readdirSync(options.path) : [])
      this.#add(name, statSync(join(options.path, name)).size);
  }

  /** The size of the files that have not been removed. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The size of the files that no finished commit has. */
  get uncommittedBytes(): number {
    return this.#uncommittedBytes;
  }

  /** The size of the files that are only in memory. */
  get unwrittenBytes(): number {
    return this.#unwrittenBytes;
  }

  get roomBytes(): number {
    return this.#options.freeDiskBytes() - this.unwrittenBytes;
  }

  list(): readonly string[] {
    return [...this.#files.keys()];
  }

  open(name: string): StoredFile | undefined {
    return this.#files.get(name);
  }

  create(name: string, parts: readonly Uint8Array[]): void {
    assert(/^\w[\w.-]*$/.test(name) && !this.#files.has(name), "a file has a new, plain name", { name });
    const bytes = this.#allocate(parts.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const part of parts) {
      bytes.set(part, at);
      at += part.length;
    }
    const file = this.#add(name, bytes.length);
    file.unwritten = bytes;
    this.#created.add(file);
    this.#recount();
    this.#queue = this.#queue.then(() => this.#writeEarly(file)).catch(this.#options.onFailure);
  }

  remove(name: string): void {
    const file = must(this.#files.get(name), "a removed file exists");
    this.#files.delete(name);
    this.#bytes -= file.size;
    this.#created.delete(file);
    this.#removed.add(file);
    this.#recount();
  }

  hold(): () => void {
    const held = new Set(this.#files.values().map(({ path }) => path));
    this.#holds.add(held);
    return () => {
      if (this.#holds.delete(held)) this.#inBackground(() => this.#unlinkObsolete());
    };
  }

  /** What a commit that is sealed now depends on. */
  changes(): FileChanges {
    return { created: [...this.#created], removed: [...this.#removed] };
  }

  /** Makes the created files durable. Resolves with false if the disk is full. */
  async sync({ created }: FileChanges): Promise<boolean> {
    if (created.length === 0) return true;
    return await this.#enqueue(async () => {
      for (const file of created) if (!(await this.#write(file))) return false;
      await syncDirectory(this.#options.path);
      return true;
    });
  }

  /** lmdb has committed these changes, and has synced them once `flushed` resolves. */
  committed({ created, removed }: FileChanges, flushed: PromiseLike<unknown>): void {
    for (const file of created) this.#created.delete(file);
    for (const file of removed) this.#removed.delete(file);
    this.#recount();
    if (removed.length === 0) return;
    this.#inBackground(async () => {
      await flushed;
      for (const file of removed) this.#obsolete.add(file);
      await this.#unlinkObsolete();
    });
  }

  /** Resolves when the writes and removals that have begun are done. */
  async idle(): Promise<void> {
    await this.#enqueue(() => Promise.resolve());
  }

  async close(): Promise<void> {
    this.#holds.clear();
    await this.idle();
    for (const file of [...this.#files.values(), ...this.#removed, ...this.#obsolete]) file.close();
  }

  #add(name: string, size: number): DirectoryFile {
    const file = new DirectoryFile(join(this.#options.path, name), size, this.#mappings);
    this.#files.set(name, file);
    this.#owners.set(file.path, file);
    this.#bytes += size;
    return file;
  }

  /** A large request asks for these sums after each row. */
  #recount(): void {
    this.#uncommittedBytes = this.#created.values().reduce((sum, { size }) => sum + size, 0);
    this.#unwrittenBytes = this.#created.values().reduce((sum, { unwritten }) => sum + (unwritten?.length ?? 0), 0);
  }

  #allocate(length: number): Uint8Array {
    const spare = length <= fileBufferBytes ? this.#spareBuffers.pop() : undefined;
    const capacity = 4 * length < fileBufferBytes ? length : Math.max(length, fileBufferBytes);
    return new Uint8Array(spare ?? new ArrayBuffer(capacity), 0, length);
  }

  /**
   * Begins to write a file before a commit needs it, and resolves when the write before that one has ended. So one file
   * fills the page cache while the disk takes the other.
   */
  async #writeEarly(file: DirectoryFile): Promise<void> {
    const earlier = this.#earlyWrite;
    if (earlier.file?.path === file.path) await earlier.done;
    // The last of the disk is left to the next commit, which may free space.
    const roomBytes = this.#options.freeDiskBytes() - 2 * commitSpareBytes - (earlier.file?.unwritten?.length ?? 0);
    if (!this.#created.has(file) || file.size > roomBytes) return;
    this.#earlyWrite = { file, done: this.#write(file).catch(this.#options.onFailure) };
    await earlier.done;
  }

  /** Returns false if the disk is full. */
  async #write(file: DirectoryFile): Promise<boolean> {
    const bytes = file.unwritten;
    if (bytes === undefined) return true;
    try {
      if (!this.#isDirectorySynced) await this.#createDirectory();
      await writeDurably(file.path, bytes);
    } catch (error) {
      if (isOutOfSpace(error)) return false;
      throw error;
    }
    file.unwritten = undefined;
    this.#recount();
    if (bytes.buffer.byteLength === fileBufferBytes) this.#spareBuffers.push(bytes.buffer);
    this.#spareBuffers.splice(this.#unwrittenBytes > 0 ? busyFileBuffersMax : fileBuffersMax);
    return true;
  }

  async #createDirectory(): Promise<void> {
    await mkdir(this.#options.path, { recursive: true, mode: 0o700 });
    await syncDirectory(dirname(this.#options.path));
    this.#isDirectorySynced = true;
  }

  async #unlinkObsolete(): Promise<void> {
    for (const file of this.#obsolete) {
      if (this.#holds.values().some((held) => held.has(file.path))) continue;
      this.#obsolete.delete(file);
      file.close();
      if (this.#owners.get(file.path) !== file) continue;
      this.#owners.delete(file.path);
      await unlink(file.path).catch(unlessMissing);
    }
  }

  #enqueue<T>(operation: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(() => this.#earlyWrite.done).then(operation);
    this.#queue = result.catch(() => undefined); // its caller gets the error
    return result;
  }

  #inBackground(operation: () => Promise<void>): void {
    this.#enqueue(operation).catch(this.#options.onFailure);
  }
}

async function writeDurably(path: string, bytes: Uint8Array): Promise<void> {
  const handle = await open(path, writeFlags, 0o600);
  try {
    for (let at = 0; at < bytes.length;) at += (await handle.write(bytes, at, bytes.length - at, at)).bytesWritten;
    const wasLonger = (await handle.stat()).size > bytes.length;
    if (wasLonger) await handle.truncate(bytes.length);
    // O_DSYNC does not cover a truncation, and Node.js lacks the flag on Windows.
    if (wasLonger || process.platform === "win32") await handle.datasync();
  } finally {
    await handle.close();
  }
}

/** A file that was removed soon after its creation was never written. */
function unlessMissing(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
}
