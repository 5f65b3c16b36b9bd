// Turns the CRI log of one run (`TIME STREAM F|P TEXT` per record) into lines: joins partial records, makes times
// increase strictly, and replaces what exceeds the pod's rate limit with a count.
import { concatBytes, emptyBytes, text, toCriLogRecord } from "@keelson/base";
import type { Line } from "./chunk.ts";
import { lineBytesMax } from "./limits.ts";
import type { RateLimit } from "./rate-limit.ts";
import { nanosecondAfter, timeLength, toLogTime } from "./time.ts";

const newline = 10;
const space = 32;
const partialTag = 80;
/** The fourth letter of `stderr`. */
const letterE = 101;

type Stream = "o" | "e";

export class LineReader {
  readonly #limit: RateLimit;
  #after: string;
  readonly #partial: Record<Stream, Uint8Array> = { o: emptyBytes, e: emptyBytes };
  #rest = emptyBytes;
  #time = "";
  #lines: Line[] = [];

  /** Lines up to the time `after` were shipped earlier, and are skipped. */
  constructor(limit: RateLimit, after = "") {
    this.#limit = limit;
    this.#after = after;
  }

  /** Takes the next piece of the file, of any size. */
  push(piece: Uint8Array): void {
    const bytes = this.#rest.length === 0 ? piece : concatBytes([this.#rest, piece]);
    let start = 0;
    for (let end = bytes.indexOf(newline); end >= 0; end = bytes.indexOf(newline, start)) {
      this.#record(toCriLogRecord(bytes.subarray(start, end)));
      start = end + 1;
    }
    // No runtime writes records this long.
    this.#rest = bytes.length - start > lineBytesMax ? emptyBytes : bytes.slice(start);
  }

  /** The log has been read to its end. What follows is new, even if the clock has been set back since `after`. */
  caughtUp(): void {
    if (this.#after > this.#time) this.#time = this.#after;
    this.#after = "";
  }

  /** The container has exited: an unterminated line is complete. */
  end(): void {
    for (const stream of ["o", "e"] as const) {
      if (this.#partial[stream].length > 0) this.#line(this.#time, stream, this.#partial[stream]);
      this.#partial[stream] = emptyBytes;
    }
  }

  /** The lines since the last call. */
  take(): readonly Line[] {
    const lines = this.#lines;
    this.#lines = [];
    return lines;
  }

  #record(record: Uint8Array): void {
    const timeEnd = record.indexOf(space);
    const streamEnd = record.indexOf(space, timeEnd + 1);
    const tagEnd = streamEnd < 0 ? -1 : record.indexOf(space, streamEnd + 1);
    const time = tagEnd < 0 ? undefined : toLogTime(text(record.subarray(0, timeEnd)));
    if (time === undefined) return; // half-written or foreign
    const stream = record[timeEnd + 4] === letterE ? "e" : "o";
    const own = record.subarray(tagEnd + 1);
    let body = this.#partial[stream].length === 0 ? own : concatBytes([this.#partial[stream], own]);
    for (; body.length > lineBytesMax; body = body.subarray(lineBytesMax))
      this.#line(time, stream, body.subarray(0, lineBytesMax));
    const isPartial = record[streamEnd + 1] === partialTag;
    this.#partial[stream] = isPartial ? body.slice() : emptyBytes;
    if (!isPartial) this.#line(time, stream, body);
    else if (time > this.#time) this.#time = time;
  }

  #line(written: string, tag: Stream, body: Uint8Array): void {
    const time = written > this.#time ? written : nanosecondAfter(this.#time);
    this.#time = time;
    if (time <= this.#after) return;
    if (this.#limit.admits(time, timeLength + body.length)) {
      this.#lines.push({ time, tag, text: text(body) });
      return;
    }
    const dropped = this.#lines.at(-1)?.tag === "d" ? Number(this.#lines.pop()?.text) : 0;
    this.#lines.push({ time, tag: "d", text: String(dropped + 1) });
  }
}
