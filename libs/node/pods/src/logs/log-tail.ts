// Finds where the last lines of a CRI log begin by scanning backwards. A line is one that the container wrote, which
// may span several partial records. Chunks are pushed from last to first.
import { concatBytes, emptyBytes, toCriLogRecord } from "@keelson/base";

const newline = 10;
const space = 32;
const partialTag = 80;
/** Enough for a CRI record's tag and for a whole Docker record, which has up to 16 KiB of text, escaped. */
const headBytes = 128 * 1024;

export class LogTail {
  readonly #wanted: number;
  /** Bytes pushed so far. */
  #seen = 0;
  /** The first bytes of the previous chunk, into which a record may extend. */
  #head: Uint8Array = emptyBytes;
  /** End of the record whose start is being searched for, as an offset from the end of the log. */
  #lineEnd: number | undefined;
  /** Complete lines after `#lineEnd`; undefined until the first line end is found. */
  #linesAfter: number | undefined;

  /** `lines` at least 1. */
  constructor(lines: number) {
    this.#wanted = lines;
  }

  /** Takes the preceding chunk. Returns the tail's offset from the end, or undefined if more is needed. */
  push(piece: Uint8Array): number | undefined {
    for (let at = piece.lastIndexOf(newline); at >= 0; at = at === 0 ? -1 : piece.lastIndexOf(newline, at - 1)) {
      const found = this.#beginsAt(piece, at + 1);
      if (found !== undefined) return found;
      this.#lineEnd = this.#seen + piece.length - at - 1;
    }
    this.#head = this.#from(piece, 0).slice();
    this.#seen += piece.length;
    return undefined;
  }

  /** Signals that the start of the log has been reached. */
  begin(): number | undefined {
    return this.#beginsAt(emptyBytes, 0);
  }

  /** Handles a record that starts here. A full (F) record ends one of the container's lines. */
  #beginsAt(piece: Uint8Array, start: number): number | undefined {
    if (this.#lineEnd === undefined || isPartial(toCriLogRecord(this.#from(piece, start)))) return undefined;
    this.#linesAfter = this.#lineEnd === 0 ? 0 : (this.#linesAfter ?? 0) + 1;
    return this.#linesAfter === this.#wanted ? this.#lineEnd : undefined;
  }

  /** The record that starts here. */
  #from(piece: Uint8Array, start: number): Uint8Array {
    const end = piece.indexOf(newline, start);
    const record = end >= 0 ? piece.subarray(start, end) : concatBytes([piece.subarray(start), this.#head]);
    return record.subarray(0, headBytes);
  }
}

function isPartial(line: Uint8Array): boolean {
  const streamEnd = line.indexOf(space, line.indexOf(space) + 1);
  return streamEnd > 0 && line[streamEnd + 1] === partialTag;
}
