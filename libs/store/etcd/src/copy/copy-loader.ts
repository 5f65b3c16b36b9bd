// Fills the generation that is not current from a copy (copy-frames.ts). Nothing is visible until `finish` makes it current
// in a single write.
//
// Invariants:
//   1. A load never changes the current generation, so it may fail at any point.
//   2. Each file is the sender's: it arrived under the stream's checksum, or has the SHA-256 that the sender stated.
//   3. Before the copy becomes current, its generation has exactly the files that its manifest lists.
import { AppError, assert, equalBytes, must, text } from "@keelson/base";
import { ArrivingBytes, FileCopy, GrowingBytes, listedFileBytes, openTables, type Steps } from "@keelson/mvcc";
import type { OrderedStorage, OrderedTable, Sha256, StorageFiles } from "@keelson/ports";
import { ByteReader, storepb } from "@keelson/wire";
import type { StateLoader } from "../contract.ts";
import { badDump } from "../dump-frames.ts";
import { type LoadTarget, openState, type StateInstance } from "../state-instance.ts";
import { type Frame, frameKinds, readCopyFrames } from "./copy-frames.ts";
import { ReceivedFiles } from "./received-files.ts";

export interface CopyLoaderOptions extends LoadTarget {
  readonly current: StateInstance;
  /** Is told of a file that this member has offered, but that is gone, damaged or not the sender's. */
  readonly onUnusable: (name: string) => void;
  readonly sha256: (() => Sha256) | undefined;
}

export class CopyLoader implements StateLoader {
  neededBytes: number | undefined;
  readonly #options: CopyLoaderOptions;
  readonly #storage: OrderedStorage;
  readonly #received: ReceivedFiles;
  readonly #input = new ArrivingBytes();
  readonly #reading = readCopyFrames(this.#input, (frame) => this.#load(frame));
  #phase: "frames" | "ended" | "prepared" | "over" = "frames";
  #table: OrderedTable | undefined;
  /** The file that is arriving. Chunks that were kept until its end would outlive the young generation. */
  readonly #arriving = new GrowingBytes();
  /** Reused files are read into this buffer. */
  #buffer = new Uint8Array(0);
  /** The files of earlier transfers that this one has not asked for. */
  readonly #unclaimed: Set<string>;
  #unusableFiles = 0;
  #rowBytes = 0;

  constructor(options: CopyLoaderOptions) {
    this.#options = options;
    this.#storage = options.storage;
    this.#received = new ReceivedFiles(this.#storage, this.#options.generation);
    this.#unclaimed = new Set(this.#received.list());
    this.#storage.write(() => this.#received.clearAllElse());
  }

  push(chunk: Uint8Array): void {
    this.#input.push(chunk);
    this.#reading.next();
  }

  /** The sender may have been within a large entry. That is undone as after a crash, and Raft then applies it again. */
  *prepare(): Steps {
    if (this.#phase !== "ended" || this.#input.length > 0) throw badDump("it is incomplete");
    // This fails only now, so that one more transfer brings all of those files.
    if (this.#unusableFiles > 0) throw badDump(`${this.#unusableFiles} files of an earlier transfer cannot be reused`);
    const { stepSize } = this.#options.current.store.log;
    const { store, leases } = openState(this.#storage, this.#options.generation, { stepSize });
    // Opening the state has checked that no file is missing.
    assert(store.valueLog.strayFiles().length === 0, "a copy has only the files of its manifest");
    while (store.isInterrupted) {
      this.#storage.write(() => leases.reattach(store.undoStep()));
      yield;
    }
    this.#storage.write(() => store.settle());
    this.#phase = "prepared";
  }

  finish(): void {
    if (this.#phase !== "prepared") throw badDump("it is incomplete");
    this.#phase = "over";
    this.#options.install(() => this.#received.forget());
  }

  /** Keeps the files that have arrived. */
  abort(): void {
    if (this.#phase === "over") return;
    this.#phase = "over";
    this.#storage.write(() => this.#received.clearAllElse());
  }

  #load({ kind, payload }: Frame): void {
    if (this.#phase !== "frames") throw badDump("data follows its end");
    if (kind === frameKinds.reusedFile || kind === frameKinds.endOfReuse) this.#requireRoom();
    switch (kind) {
      case frameKinds.begin:
        return;
      case frameKinds.table:
        this.#table = this.#storage.table(`${this.#options.generation}.${text(payload)}`);
        return;
      case frameKinds.rows:
        return this.#storage.write(() => this.#putRows(payload));
      case frameKinds.bytes:
        return this.#arriving.append(payload);
      case frameKinds.file:
        this.#storage.write(() => this.#received.add(text(payload), [this.#arriving.view()]));
        this.#arriving.length = 0;
        return;
      case frameKinds.reusedFile:
        return this.#storage.write(() => this.#reuse(storepb.ReusedFile.decode(payload)));
      case frameKinds.endOfReuse:
        return this.#storage.write(() => this.#unclaimed.forEach((name) => this.#received.remove(name)));
      case frameKinds.end:
        this.#phase = "ended";
        return;
      default:
        throw badDump(`a frame is of kind ${kind}`);
    }
  }

  /** The rows come first, and list the files. So a copy that cannot fit fails before it has filled the disk. */
  #requireRoom(): void {
    if (this.neededBytes !== undefined) return;
    const fileBytes = listedFileBytes(openTables(this.#storage, this.#options.generation).meta);
    // Rows take up to twice their bytes, in half-filled pages.
    this.neededBytes = fileBytes + 2 * this.#rowBytes;
    let roomBytes = this.#storage.files.roomBytes;
    for (const name of this.#unclaimed) roomBytes += this.#received.open(name)?.size ?? 0;
    if (fileBytes > roomBytes) throw new AppError("disk.full", "the files of the snapshot do not fit on the disk");
  }

  #putRows(payload: Uint8Array): void {
    this.#rowBytes += payload.length;
    const table = this.#table;
    if (table === undefined) throw badDump("rows have no table");
    const reader = new ByteReader(payload);
    while (!reader.done) {
      const key = reader.bytes();
      table.put(key, reader.bytes());
    }
  }

  /** Takes the file from an earlier transfer, or else from the current state. */
  #reuse(wanted: storepb.ReusedFile): void {
    const { name } = wanted;
    this.#unclaimed.delete(name);
    if (this.#readIfEqual(wanted, this.#received) !== undefined) return;
    const { files } = this.#options.current.store.tables;
    const bytes = files && this.#readIfEqual(wanted, files);
    if (bytes !== undefined) return this.#received.add(name, [bytes]);
    this.#received.remove(name);
    this.#unusableFiles++;
    this.#options.onUnusable(name);
  }

  /** Returns this member's file of that name, if the entries that the sender has not freed are the same in both. */
  #readIfEqual({ row, sha256 }: storepb.ReusedFile, files: Pick<StorageFiles, "open">): Uint8Array | undefined {
    try {
      const copy = new FileCopy(row, files);
      if (this.#buffer.length < copy.bytesLeft) this.#buffer = new Uint8Array(copy.bytesLeft);
      const bytes = this.#buffer.subarray(0, copy.bytesLeft);
      copy.read(bytes);
      const hash = must(this.#options.sha256, "a member that offers files can hash them")();
      hash.update(bytes);
      return equalBytes(hash.digest(), sha256) ? bytes : undefined;
    } catch (error) {
      if (error instanceof AppError && ["storage.damaged", "file.unreadable"].includes(error.code)) return undefined;
      throw error;
    }
  }
}
