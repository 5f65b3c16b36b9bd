// The bytes of the revisions' records. A segment, or a step's saved events, is one or more entries of the value log: its
// pieces. Its row holds the ID and the length of each piece, as varints. A segment's row is in the table `events`, under its
// first revision. That of saved events is in the table `meta`, under a key that undo-log.ts chooses.
// Methods that change anything run inside a write.
import { allocateBytes, assert, emptyBytes, must } from "@keelson/base";
import type { OrderedTable } from "@keelson/ports";
import { ByteReader } from "@keelson/wire";
import { GrowingBytes } from "../growing-bytes.ts";
import { logPieceBytesMax } from "../limits.ts";
import { encodeU64 } from "../row-keys.ts";
import { recordHeadBytes } from "../segment.ts";
import type { Tables } from "../tables.ts";
import type { EntryLog } from "./entry-log.ts";

interface Piece {
  readonly id: number;
  readonly length: number;
}

export class LoggedRecords {
  readonly #log: EntryLog;
  readonly #segments: OrderedTable;
  readonly #saved: OrderedTable;
  /** The saved events of transactions that have ended, by revision. Each becomes a part of its segment, without a copy. */
  readonly #finished = new Map<number, readonly Piece[]>();

  constructor(log: EntryLog, { events, meta }: Tables) {
    this.#log = log;
    this.#segments = events;
    this.#saved = meta;
  }

  /** About how many bytes `settle` will write. */
  get unsettledBytes(): number {
    return this.#log.unsettledBytes;
  }

  segment(first: number): Uint8Array {
    return this.#read(decodePieces(must(this.#segments.get(encodeU64(first)), "the segment exists")));
  }

  putSegment(first: number, bytes: Uint8Array): void {
    const saved = this.#finished.get(first) ?? [];
    this.#finished.delete(first);
    const headBytes = saved.length === 0 ? 0 : recordHeadBytes;
    const head = this.#append(bytes.subarray(0, headBytes));
    const rest = this.#append(bytes.subarray(headBytes + lengthOf(saved)));
    this.#segments.put(encodeU64(first), encodePieces([...head, ...saved, ...rest]));
  }

  deleteSegment(first: number): void {
    this.#free(detach(this.#segments, encodeU64(first)));
  }

  saveEvents(key: Uint8Array, events: Uint8Array): void {
    this.#saved.put(key, encodePieces(this.#append(events)));
  }

  /** Removes saved events, and returns them. */
  takeEvents(key: Uint8Array): Uint8Array {
    const pieces = detach(this.#saved, key);
    const events = this.#read(pieces);
    this.#free(pieces);
    return events;
  }

  /** Removes all saved events. They begin the record of this revision, whose segment is put before the next commit. */
  finishEvents(keys: readonly Uint8Array[], revision: number): void {
    this.#finished.set(
      revision,
      keys.flatMap((key) => detach(this.#saved, key)),
    );
  }

  /** Call it before each commit of the storage. */
  settle(): void {
    // No row refers to those pieces, so a crash after this commit would leave them in the log for good.
    assert(this.#finished.size === 0, "a finished transaction's segment is put before the next commit");
    this.#log.settle();
  }

  #read(pieces: readonly Piece[]): Uint8Array {
    const bytes = allocateBytes(lengthOf(pieces));
    let at = 0;
    for (const { id, length } of pieces) {
      if (!this.#log.copyTo(id, bytes, at)) this.#log.missing(id);
      at += length;
    }
    return bytes;
  }

  #append(bytes: Uint8Array): Piece[] {
    const pieces: Piece[] = [];
    for (let at = 0; at < bytes.length; at += logPieceBytesMax) {
      const piece = bytes.subarray(at, at + logPieceBytesMax);
      pieces.push({ id: this.#log.append(piece), length: piece.length });
    }
    return pieces;
  }

  #free(pieces: readonly Piece[]): void {
    for (const { id } of pieces) this.#log.free(id);
  }
}

/** Deletes a row, and leaves its pieces to the caller. */
function detach(table: OrderedTable, key: Uint8Array): readonly Piece[] {
  const pieces = decodePieces(table.get(key));
  table.delete(key);
  return pieces;
}

function encodePieces(pieces: readonly Piece[]): Uint8Array {
  const row = new GrowingBytes();
  for (const { id, length } of pieces) {
    row.appendVarint(id);
    row.appendVarint(length);
  }
  return row.view();
}

function decodePieces(row: Uint8Array = emptyBytes): readonly Piece[] {
  const pieces: Piece[] = [];
  for (const reader = new ByteReader(row); !reader.done;) pieces.push({ id: reader.int64(), length: reader.int64() });
  return pieces;
}

function lengthOf(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}
