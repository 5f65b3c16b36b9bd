// OrderedStorage on lmdb. A write goes to in-memory change layers, one per table, and is visible at once. The layers
// are periodically sealed and committed as one lmdb transaction on lmdb's own thread, so the event loop never waits for
// a page write or an fsync. Deferred changes are written just before sealing. lmdb therefore always holds the state
// after some complete write, and after a crash the Raft log is replayed on top of it. README.md has the measurements.
// A commit begins only once the file has room for it; until then its changes stay in memory, where reads find them.
import { join } from "node:path";
import { AppError, assert, messageOf, runToEnd } from "@keelson/base";
import {
  type CommitBarrier,
  DamageError,
  type DamageListener,
  type DeferredChanges,
  type FlushTime,
  type OrderedStorage,
  type OrderedTable,
  type StoragePressure,
  type TablesSnapshot,
} from "@keelson/ports";
import { diskSpace } from "../node/free-space.ts";
import { CheckedDatabase } from "./checked-database.ts";
import { hasChecksumMark, setChecksumMark } from "./checksum-mark.ts";
import { CommitSchedule } from "./commit-schedule.ts";
import { copyIfItFits, installCompactCopy, removeCompactCopy } from "./compact-copy.ts";
import { databaseBytes, pageBytesOf, reasonOf, type Root } from "./environment.ts";
import { FileReserve } from "./file-reserve.ts";
import { inSteps } from "./in-steps.ts";
import {
  backlogBytesMax,
  commitRoomShare,
  commitSpareBytes,
  criticalPressureBytes,
  criticalRoomShare,
  defragmentBacklogBytesMax,
  defragmentBacklogRowsMax,
  diskFullRetryMs,
  highPressureBytes,
  highPressureRows,
  pagesPerRow,
  reserveFactor,
  roomCacheMs,
} from "./limits.ts";
import { LmdbTable, type OpenChanges } from "./lmdb-table.ts";
import { type FileChanges, LogDirectory } from "./log-directory.ts";
import { checkBeforeOpening } from "./pages/meta-records.ts";
import { TableSnapshots } from "./table-snapshots.ts";

type Sizes = ReturnType<OrderedStorage["size"]>;

export type LmdbOptions = {
  readonly directory: string;
  /** Told how long each commit took, in seconds. */
  readonly onCommit?: (seconds: number) => void;
  /** Default: what the directory's file system reports. */
  readonly freeDiskBytes?: () => number;
};

/** Opens or creates an environment in `directory`, and checks all of its tables. One process at a time. Throws DamageError. */
export function openLmdbStorage(options: LmdbOptions): OrderedStorage {
  return new LmdbStorage(options);
}

class LmdbStorage implements OrderedStorage {
  readonly files: LogDirectory;
  readonly #directory: string;
  #database: CheckedDatabase;
  #hasChecksumMark: boolean;
  #onDamage: DamageListener | undefined;
  #reserve: FileReserve;
  #rowPagesBytes: number;
  #isDefragmenting = false;
  /** The defragmentation that follows the next commit. It resolves with its failure, if any. */
  #defragmentation: PromiseWithResolvers<AppError | undefined> | undefined;
  readonly #onCommit: (seconds: number) => void;
  #isFull = false;
  /** By how much the database could grow, and when that was measured. The archive and other programs use the disk too. */
  #roomBytes: number;
  #roomMeasuredMs = 0;
  readonly #tables = new Map<string, LmdbTable>();
  readonly #snapshots = new TableSnapshots();
  #deferred: DeferredChanges | undefined;
  #barrier: CommitBarrier = () => true;
  readonly #open: OpenChanges = { writing: false, count: 0, rows: 0, bytes: 0, denseBytes: 0 };
  #sealedBytes = 0;
  /** Kept until the file or the set of tables changes, since reading them takes a call into lmdb. */
  #committedSizes: Sizes | undefined;
  #written = false;
  #commit: Promise<void> | undefined;
  /** The next commit has begun, or there will be none. */
  #nextCommit = Promise.withResolvers<void>();
  readonly #commits = new CommitSchedule(this.#open, () => this.#beginCommit());
  #failure: AppError | undefined;
  #closing = false;
  #closed = false;

  constructor({ directory, onCommit = () => {}, freeDiskBytes }: LmdbOptions) {
    this.files = new LogDirectory({
      path: join(directory, "log"),
      freeDiskBytes: freeDiskBytes ?? (() => diskSpace(directory).freeBytes),
      onFailure: (error) => this.#fail(messageOf(error), error),
    });
    this.#onCommit = onCommit;
    this.#directory = directory;
    this.#hasChecksumMark = hasChecksumMark(directory);
    checkBeforeOpening(join(directory, "data.mdb"), { mustExist: this.#hasChecksumMark || this.files.bytes > 0 });
    this.#database = runToEnd(this.#openDatabase({ maySkipSums: !this.#hasChecksumMark }));
    removeCompactCopy(directory);
    this.#rowPagesBytes = pagesPerRow * pageBytesOf(this.#root);
    this.#reserve = new FileReserve(directory);
    this.#roomBytes = this.#measureRoom();
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  get pressure(): StoragePressure {
    if (this.#failure !== undefined) return "low"; // the next write reports the failure
    if (this.#waiting >= criticalPressureBytes) return "critical";
    // No commit is to be expected soon in these states, so waiting for one would stop the member for no gain.
    if (this.#isFull || this.#isDefragmenting) return "low";
    if (this.#needsRoom(criticalRoomShare)) return "critical";
    return this.#open.rows >= highPressureRows || this.#waiting >= highPressureBytes ? "high" : "low";
  }

  table(name: string): OrderedTable {
    const known = this.#tables.get(name);
    if (known !== undefined) return known;
    const table = new LmdbTable(name, this.#database, this.#open);
    this.#tables.set(name, table);
    this.#committedSizes = undefined;
    return table;
  }

  write<T>(body: () => T): T {
    assert(!this.#open.writing, "writes are not nested");
    assert(!this.#closed, "the storage is open");
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#waiting > backlogBytesMax) {
      throw new AppError("storage.backlog", `${this.#waiting} bytes wait for the disk`);
    }
    if (performance.now() - this.#roomMeasuredMs >= roomCacheMs) this.#roomBytes = this.#measureRoom();
    const result = this.#attempt(body);
    this.#written = true;
    this.#schedule();
    return result;
  }

  defer(changes: DeferredChanges): void {
    assert(this.#deferred === undefined, "a storage has one owner of deferred changes");
    this.#deferred = changes;
  }

  commitAfter(barrier: CommitBarrier): void {
    this.#barrier = barrier;
  }

  onDamage(listener: DamageListener): void {
    this.#onDamage = listener;
  }

  scrub(): Iterable<void> {
    return this.#scrub(this.#database);
  }

  async flush(when: FlushTime = "now"): Promise<void> {
    if (this.#written && this.#failure === undefined) {
      if (when === "soon") await this.#nextCommit.promise;
      else {
        await this.#commit;
        this.#beginCommit();
      }
    }
    await this.#commit;
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#isFull) throw new AppError("disk.full", `the disk of ${this.#directory} is full`);
    // A commit can be read before it is on the disk.
    await this.#root.flushed;
    await this.files.idle();
  }

  snapshot(): TablesSnapshot {
    this.write(() => this.#deferred?.settle());
    return this.#snapshots.take(this.#database, this.#tables);
  }

  size(): Sizes {
    const { totalBytes, usedBytes } = this.#tableSizes;
    const { bytes } = this.files;
    return { totalBytes: totalBytes + bytes, usedBytes: usedBytes + bytes + this.#unsealedBytes + this.#sealedBytes };
  }

  async defragment(): Promise<void> {
    assert(!this.#closed, "the storage is open");
    const { promise } = (this.#defragmentation ??= Promise.withResolvers());
    this.#written = true;
    await this.flush().catch(unlessDiskFull);
    const failure = await promise;
    if (failure !== undefined) throw failure;
  }

  clear(): void {
    for (const table of this.#tables.values()) table.clear();
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    try {
      this.#closing = true;
      await this.flush().catch(unlessDiskFull); // the changes are replayed from the Raft log
    } finally {
      this.#closed = true;
      this.#commits.stop();
      const bytes = databaseBytes(this.#root);
      await this.files.close();
      this.#snapshots.expireAll();
      await this.#database.close();
      if (this.#failure === undefined) await this.#reserve.release(bytes);
    }
  }

  get #root(): Root {
    return this.#database.root;
  }

  get #tableSizes(): Sizes {
    return (this.#committedSizes ??= { totalBytes: databaseBytes(this.#root), usedBytes: this.#database.usedBytes });
  }

  /** A defragmentation replaces the file, and checks the new one. */
  *#scrub(database: CheckedDatabase): Generator<void, void> {
    const steps = database.scrub();
    while (!this.#closed && !this.#isDefragmenting && database === this.#database && steps.next().done !== true) yield;
  }

  #openDatabase({ maySkipSums }: { readonly maySkipSums: boolean }): Generator<void, CheckedDatabase> {
    const onDamage = (error: DamageError): void => {
      this.#fail(error.message, error);
      this.#onDamage?.(error);
    };
    return CheckedDatabase.open({ directory: this.#directory, onDamage, maySkipSums });
  }

  /** Bytes that are neither part of a commit nor written to a file. */
  get #waiting(): number {
    return this.#unsealedBytes + this.files.unwrittenBytes;
  }

  get #unsealedBytes(): number {
    return this.#open.bytes + (this.#deferred?.bytes ?? 0);
  }

  #attempt<T>(body: () => T): T {
    this.#open.writing = true;
    let succeeded = false;
    try {
      const result = body();
      succeeded = true;
      return result;
    } finally {
      this.#open.writing = false;
      for (const table of this.#tables.values()) table.endWrite(succeeded);
    }
  }

  /** Schedules a commit, or starts one now if much has collected. During a commit, this runs again when it ends. */
  #schedule(): void {
    if (this.#commit !== undefined || !this.#written || this.#failure !== undefined || this.#closed) return;
    if (this.#isFull) return; // the retry is scheduled
    const needsRoom = this.#needsRoom(commitRoomShare);
    this.#commits.changed({ bytes: this.#unsealedBytes, fileBytes: this.files.uncommittedBytes, needsRoom });
  }

  #beginCommit(): void {
    if (this.#commit !== undefined || !this.#written || this.#failure !== undefined || this.#closed) return;
    this.#commit = this.#commitIfItFits().finally(() => {
      this.#commit = undefined;
      this.#schedule();
    });
  }

  /** Hands the layers, with the deferred changes, to lmdb, or postpones that while the disk is full. */
  async #commitIfItFits(): Promise<void> {
    const fileBytesBefore = this.#reserve.fileBytes;
    try {
      this.#database.checkPresence(); // or the reserve would make up the missing bytes
      if (this.#isFull && !(await this.#retryFiles())) return this.#postponeCommit();
      // Writes continue while the file is extended, so the need is determined again afterwards.
      for (let needed = this.#settle(); this.#reservedBytes < needed; needed = this.#settle()) {
        if (!(await this.#reserveRoom(needed))) return this.#postponeCommit();
      }
      const changes = this.files.changes();
      const unseal = this.#seal();
      const mayCommit = await Promise.all([this.files.sync(changes), Promise.resolve(this.#barrier())]);
      if (mayCommit.every(Boolean)) return await this.#committed(changes, fileBytesBefore);
      unseal();
      this.#postponeCommit();
    } catch (error) {
      this.#fail(messageOf(error), error);
    }
  }

  /** Writes the files for which the disk had no room. They may need the space that is reserved for lmdb. */
  async #retryFiles(): Promise<boolean> {
    if (this.files.roomBytes < 0) this.#reserve.shrinkTo(databaseBytes(this.#root) + commitSpareBytes);
    return this.files.roomBytes >= 0 && (await this.files.sync(this.files.changes()));
  }

  /** Sets the changes so far aside for a commit. Returns a function that takes them back. */
  #seal(): () => void {
    const sealed = { ...this.#open };
    const totals = ["count", "rows", "bytes", "denseBytes"] as const;
    for (const table of this.#tables.values()) table.seal();
    for (const total of totals) this.#open[total] = 0;
    this.#sealedBytes = sealed.bytes;
    this.#written = false;
    this.#announceCommit();
    return () => {
      for (const table of this.#tables.values()) table.unseal();
      for (const total of totals) this.#open[total] += sealed[total];
      this.#sealedBytes = 0;
      this.#written = true;
    };
  }

  /** Writes the deferred changes, and returns how much a commit could then add to the file. */
  #settle(): number {
    const deferred = this.#deferred;
    if (deferred !== undefined) this.#attempt(() => deferred.settle());
    // Pages are copied on write, and a commit copies each page of the file at most once.
    const copiedBytes = Math.min(this.#open.rows * this.#rowPagesBytes, this.#tableSizes.totalBytes);
    return copiedBytes + 2 * this.#open.bytes - this.#open.denseBytes + commitSpareBytes;
  }

  /**
   * Whether the uncommitted changes may need more than this share of the room. A commit cannot be divided, so one that
   * has outgrown the disk blocks all later ones, including those that would free space.
   */
  #needsRoom(share: number): boolean {
    if (!this.#written && !this.#open.writing) return false;
    return (
      this.#open.rows * this.#rowPagesBytes + 2 * this.#unsealedBytes + this.files.uncommittedBytes >
      share * this.#roomBytes
    );
  }

  #measureRoom(): number {
    this.#roomMeasuredMs = performance.now();
    return Math.max(0, this.#reservedBytes + this.files.roomBytes - commitSpareBytes);
  }

  get #reservedBytes(): number {
    return this.#reserve.fileBytes - this.#tableSizes.totalBytes;
  }

  /** Returns false if the disk has no room. What is free is then left to the WAL. */
  async #reserveRoom(needed: number): Promise<boolean> {
    const available = this.#reservedBytes + this.files.roomBytes;
    if (available < needed) return false;
    await this.#reserve.extendTo(this.#tableSizes.totalBytes + Math.min(Math.ceil(needed * reserveFactor), available));
    return this.#reservedBytes >= needed;
  }

  #announceCommit(): void {
    this.#nextCommit.resolve();
    this.#nextCommit = Promise.withResolvers<void>();
  }

  #postponeCommit(): void {
    this.#isFull = true;
    this.#commits.after(diskFullRetryMs);
    this.#defragmentation?.resolve(new AppError("storage.defragment-failed", "cannot defragment: the disk is full"));
    this.#defragmentation = undefined;
    this.#announceCommit();
  }

  #fail(why: string, cause: unknown): void {
    if (!(this.#failure instanceof DamageError))
      this.#failure = cause instanceof DamageError ? cause : new AppError("storage.commit-failed", why, { cause });
    this.#nextCommit.resolve();
  }

  async #committed(changes: FileChanges, fileBytesBefore: number): Promise<void> {
    if (this.#failure !== undefined) return; // a file's first sync failed, so a later one proves nothing
    this.#isFull = false;
    const since = performance.now();
    const defragmentation = this.#defragmentation;
    this.#defragmentation = undefined;
    try {
      let sumChange = 0;
      for (const table of this.#tables.values()) sumChange += await inSteps(table.sumChange());
      await this.#database.commit(sumChange, () => {
        for (const table of this.#tables.values()) table.enqueue();
      });
      this.#onCommit((performance.now() - since) / 1000);
      this.files.committed(changes, Promise.resolve(this.#root.flushed));
      for (const table of this.#tables.values()) table.committed(this.#database);
      this.#sealedBytes = 0;
      this.#committedSizes = undefined;
      // The WAL needs the last of the disk too, so the file does not keep what this commit took of it in vain.
      if (this.#reservedBytes > this.files.roomBytes)
        this.#reserve.shrinkTo(Math.max(fileBytesBefore, this.#tableSizes.totalBytes + commitSpareBytes));
      if (!this.#hasChecksumMark) {
        await this.#root.flushed;
        this.#hasChecksumMark = setChecksumMark(this.#directory);
      }
      this.#isDefragmenting = defragmentation !== undefined;
      defragmentation?.resolve(await this.#moveToCompactCopy());
      this.#isDefragmenting = false;
      this.#roomBytes = this.#measureRoom();
      this.#snapshots.limitGrowth(this.#root, this.#roomBytes);
    } catch (error) {
      this.#fail(`lmdb: ${await reasonOf(error)}`, error);
      defragmentation?.resolve(this.#failure);
    }
  }

  /** Runs as the end of a commit, so lmdb does not change meanwhile and new changes collect in the open layers. */
  async #moveToCompactCopy(): Promise<AppError | undefined> {
    const old = this.#database;
    await old.root.flushed;
    const failure = await copyIfItFits(old, this.#directory, {
      roomBytes: () => this.files.roomBytes,
      check: () => {
        if (this.#closing) throw new Error("the storage is closing");
        if (this.#waiting > defragmentBacklogBytesMax || this.#open.rows > defragmentBacklogRowsMax)
          throw new Error("too much was written meanwhile");
      },
    });
    if (failure !== undefined) return failure;
    const replaced = await installCompactCopy(this.#directory);
    this.#database = await inSteps(this.#openDatabase({ maySkipSums: false }));
    this.#rowPagesBytes = pagesPerRow * pageBytesOf(this.#root);
    this.#reserve = new FileReserve(this.#directory);
    for (const table of this.#tables.values()) table.moveTo(this.#database);
    this.#committedSizes = undefined;
    this.#snapshots.expireAll();
    await old.close();
    await replaced.close();
    return undefined;
  }
}

function unlessDiskFull(error: unknown): void {
  if (!(error instanceof AppError && error.code === "disk.full")) throw error;
}
