// A table whose values are in the log. A row holds the ID and the length of each of its value's pieces, as varints.
// Data format 4 stores the revisions' records and the undo log like this.
import { allocateBytes, emptyBytes, equalBytes, readVarint } from "@keelson/base";
import type { OrderedTable, RangeOptions, TableEntry } from "@keelson/ports";
import { GrowingBytes } from "../growing-bytes.ts";
import { logPieceBytesMax } from "../limits.ts";
import type { EntryLog } from "./entry-log.ts";

/** What the event log and the undo log need of a table. They use `range` only for its keys. */
export type Rows = Pick<OrderedTable, "get" | "put" | "delete" | "range">;

export interface Piece {
  readonly id: number;
  readonly length: number;
}

/** Pieces that the log already has of a value that will be put: those from `offset` on. */
interface Adopted {
  readonly key: Uint8Array;
  readonly offset: number;
  readonly pieces: readonly Piece[];
}

export class LoggedRows implements Rows {
  readonly #table: OrderedTable;
  readonly #log: EntryLog;
  #adopted: readonly Adopted[] = [];

  constructor(table: OrderedTable, log: EntryLog) {
    this.#table = table;
    this.#log = log;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const pieces = this.#piecesOf(key);
    if (pieces.length === 0) return undefined;
    const value = allocateBytes(lengthOf(pieces));
    let at = 0;
    for (const { id, length } of pieces) {
      value.set(this.#log.read(id) ?? this.#log.missing(id), at);
      at += length;
    }
    return value;
  }

  *range(from: Uint8Array, to: Uint8Array | undefined, options: RangeOptions = {}): Generator<TableEntry, void> {
    for (const { key } of this.#table.range(from, to, { ...options, keysOnly: true }))
      yield { key, value: options.keysOnly === true ? emptyBytes : (this.get(key) ?? emptyBytes) };
  }

  put(key: Uint8Array, value: Uint8Array): void {
    for (const { id } of this.#piecesOf(key)) this.#log.free(id);
    const adopted = this.#adopted.find((one) => equalBytes(one.key, key));
    this.#adopted = this.#adopted.filter((one) => one !== adopted);
    const { offset = 0, pieces = [] } = adopted ?? {};
    const before = this.#append(value.subarray(0, offset));
    const after = this.#append(value.subarray(offset + lengthOf(pieces)));
    const row = new GrowingBytes();
    for (const { id, length } of [...before, ...pieces, ...after]) {
      row.appendVarint(id);
      row.appendVarint(length);
    }
    this.#table.put(key, row.view());
  }

  delete(key: Uint8Array): void {
    for (const { id } of this.detach(key)) this.#log.free(id);
  }

  /** Whether this entry is a piece of any value. It reads all rows. */
  hasPiece(id: number): boolean {
    if (this.#adopted.some(({ pieces }) => pieces.some((piece) => piece.id === id))) return true;
    for (const { key } of this.#table.range(emptyBytes, undefined, { keysOnly: true }))
      if (this.#piecesOf(key).some((piece) => piece.id === id)) return true;
    return false;
  }

  /** Deletes a row, and leaves its pieces to the caller. */
  detach(key: Uint8Array): readonly Piece[] {
    const pieces = this.#piecesOf(key);
    this.#table.delete(key);
    return pieces;
  }

  /** Lets the next `put` of the key use these pieces. It must come before the storage's next commit. */
  adopt(adopted: Adopted): void {
    this.#adopted = [...this.#adopted, adopted];
  }

  #append(bytes: Uint8Array): Piece[] {
    const pieces: Piece[] = [];
    for (let at = 0; at < bytes.length; at += logPieceBytesMax) {
      const piece = bytes.subarray(at, at + logPieceBytesMax);
      pieces.push({ id: this.#log.append(piece), length: piece.length });
    }
    return pieces;
  }

  #piecesOf(key: Uint8Array): Piece[] {
    const row = this.#table.get(key) ?? emptyBytes;
    const pieces: Piece[] = [];
    for (const varint = { value: 0, next: 0 }; varint.next < row.length;) {
      readVarint(row, varint.next, varint);
      const id = varint.value;
      readVarint(row, varint.next, varint);
      pieces.push({ id, length: varint.value });
    }
    return pieces;
  }
}

function lengthOf(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}
