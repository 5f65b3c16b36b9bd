// Parses CRI log files: `<time> <stream> <F|P> <text>` per line, where P marks a partial line. The text is never
// decoded, so binary output is preserved. Docker's JSON records are converted first.
import { concatBytes, emptyBytes, text, toCriLogRecord } from "@keelson/base";
import { parseTime } from "@keelson/api";
import { logLineBytesMax } from "../limits.ts";
import type { LogOptions } from "./log-options.ts";

const newline = 10;
const space = 32;
const partialTag = 80;

type Wanted = Pick<LogOptions, "timestamps" | "sinceMs" | "limitBytes">;

/** Converts file chunks of any size into log output. */
export class LogLines {
  readonly #options: Wanted;
  #rest: Uint8Array = emptyBytes;
  #continues = false;
  #written = 0;

  constructor(options: Wanted) {
    this.#options = options;
  }

  /** The limit has been reached: nothing more will come. */
  get full(): boolean {
    return this.#options.limitBytes !== undefined && this.#written >= this.#options.limitBytes;
  }

  /** Takes the next piece of the file. */
  push(piece: Uint8Array): Uint8Array {
    const bytes = this.#rest.length === 0 ? piece : concatBytes([this.#rest, piece]);
    const out: Uint8Array[] = [];
    let start = 0;
    for (let end = bytes.indexOf(newline, start); end >= 0; end = bytes.indexOf(newline, start)) {
      out.push(this.#line(bytes.subarray(start, end)));
      start = end + 1;
    }
    // No runtime writes lines this long; drop the data instead of buffering it.
    this.#rest = bytes.length - start > logLineBytesMax ? emptyBytes : bytes.slice(start);
    return this.#limit(concatBytes(out));
  }

  /** Flushes an unterminated last line. */
  end(): Uint8Array {
    const rest = this.#rest;
    this.#rest = emptyBytes;
    return rest.length === 0 ? rest : this.#limit(this.#line(rest));
  }

  #line(record: Uint8Array): Uint8Array {
    const line = toCriLogRecord(record);
    const timeEnd = line.indexOf(space);
    const streamEnd = timeEnd < 0 ? -1 : line.indexOf(space, timeEnd + 1);
    const tagEnd = streamEnd < 0 ? -1 : line.indexOf(space, streamEnd + 1);
    if (tagEnd < 0) return emptyBytes; // not a log line: half-written or foreign
    const { sinceMs, timestamps } = this.#options;
    if (sinceMs !== undefined && (parseTime(text(line.subarray(0, timeEnd))) ?? 0) < sinceMs) return emptyBytes;
    const partial = line[streamEnd + 1] === partialTag;
    const head = timestamps && !this.#continues ? line.subarray(0, timeEnd + 1) : emptyBytes;
    const body = line.subarray(tagEnd + 1);
    this.#continues = partial;
    return partial ? concatBytes([head, body]) : concatBytes([head, body, new Uint8Array([newline])]);
  }

  #limit(bytes: Uint8Array): Uint8Array {
    const { limitBytes } = this.#options;
    const kept = limitBytes === undefined ? bytes : bytes.subarray(0, Math.max(0, limitBytes - this.#written));
    this.#written += kept.length;
    return kept;
  }
}

/** Scans plain text backwards, chunk by chunk, to find where its last `lines` lines begin. */
export class TailFinder {
  #missing: number;

  /** `lines` at least 1. */
  constructor(lines: number) {
    // The newline that ends the last line comes first.
    this.#missing = lines + 1;
  }

  /** Takes the preceding chunk. Returns the tail's offset in it, or undefined if more is needed. */
  push(piece: Uint8Array): number | undefined {
    for (let at = piece.length - 1; at >= 0; at--) {
      if (piece[at] === newline && --this.#missing === 0) return at + 1;
    }
    return undefined;
  }
}
