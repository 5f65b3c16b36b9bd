// Protobuf wire format, writing side: one growing buffer, no intermediate objects. A nested message is written
// in place; its length is known only afterwards, so one byte is kept free for it and the bytes are moved up in
// the rarer case that it needs more. Long byte strings stay out of the buffer, and are copied once, into the result.
// Called by generated codecs only.
import { allocateBytes, assert, emptyBytes, putShortAscii } from "@keelson/base";
import type { ExactInt64 } from "./byte-reader.ts";

const encoder = new TextEncoder();
const two32 = 0x1_0000_0000;

/** The last writer's buffer, reused by the next, since most messages are encoded one after another. */
const spare: { buffer: Uint8Array | undefined } = { buffer: undefined };
const spareBytes = 4 * 1024;
const spareBytesMax = 64 * 1024;
/** Extra capacity after a long string, for the fields that follow it. */
const afterLongBytes = 1024;
/** From this length on, a byte string costs more to move than to keep apart. */
const apartBytesMin = 1024;
/** Strings up to this length are encoded in place, which reserves three bytes per character. */
const inPlaceCharactersMax = 4096;

/** A byte string that belongs before offset `at` of the buffer. */
type Apart = { at: number; readonly value: Uint8Array };

export class ByteWriter {
  #buffer: Uint8Array;
  #length = 0;
  /** In the order of their offsets. */
  #apart: Apart[] | undefined = undefined;

  constructor() {
    this.#buffer = spare.buffer ?? new Uint8Array(spareBytes);
    spare.buffer = undefined;
  }

  /** The bytes written, in their exact size. Ends the writer: its buffer goes to the next one. */
  finish(): Uint8Array {
    const written = this.#buffer.subarray(0, this.#length);
    if (this.#buffer.length <= spareBytesMax) spare.buffer = this.#buffer;
    else if (this.#apart === undefined && this.#length > this.#buffer.length / 2) {
      this.#buffer = emptyBytes;
      return written; // large and mostly full: handed over as it is
    }
    this.#buffer = emptyBytes;
    this.#length = 0;
    if (this.#apart !== undefined) return interleave(written, this.#apart);
    const bytes = allocateBytes(written.length);
    bytes.set(written);
    return bytes;
  }

  /** Writes a field key or any other unsigned 32-bit varint. */
  uint32(value: number): void {
    this.#reserve(5);
    this.#length = putVarint32(this.#buffer, this.#length, value >>> 0);
  }

  int32(value: number): void {
    if (value >= 0) this.uint32(value);
    else this.#varint64(value >>> 0, 0xffff_ffff);
  }

  bool(value: boolean): void {
    this.uint32(value ? 1 : 0);
  }

  /** A 64-bit integer given as a safe integer; negative values as two's complement. */
  int64(value: number): void {
    assert(Number.isSafeInteger(value), "a 64-bit field holds a safe integer", { value });
    const low = value >>> 0;
    this.#varint64(low, Math.floor((value - low) / two32) >>> 0);
  }

  exactInt64(value: ExactInt64): void {
    if (typeof value === "bigint") this.bigint64(value);
    else this.int64(value);
  }

  bigint64(value: bigint): void {
    const bits = BigInt.asUintN(64, value);
    this.#varint64(Number(bits & 0xffff_ffffn), Number(bits >> 32n));
  }

  double(value: number): void {
    this.#reserve(8);
    new DataView(this.#buffer.buffer, this.#buffer.byteOffset).setFloat64(this.#length, value, true);
    this.#length += 8;
  }

  /** `value` must not change before `finish`. */
  bytes(value: Uint8Array): void {
    if (value.length >= apartBytesMin) {
      this.uint32(value.length);
      (this.#apart ??= []).push({ at: this.#length, value });
      return;
    }
    this.#reserve(value.length + 5);
    this.#length = putVarint32(this.#buffer, this.#length, value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  string(value: string): void {
    if (value.length > inPlaceCharactersMax) return this.bytes(encoder.encode(value));
    const start = this.open();
    this.#reserve(value.length * 3);
    this.#length += putShortAscii(this.#buffer, start, value)
      ? value.length
      : encoder.encodeInto(value, this.#buffer.subarray(start)).written;
    this.close(start);
  }

  /** Starts a length-delimited value; give the result to `close`. */
  open(): number {
    this.#reserve(1);
    return ++this.#length;
  }

  close(start: number): void {
    const apart = this.#apart ?? noneApart;
    let size = this.#length - start;
    let inside = apart.length;
    while (inside > 0 && (apart[inside - 1] as Apart).at >= start) size += (apart[--inside] as Apart).value.length;
    if (size < 0x80) {
      this.#buffer[start - 1] = size;
      return;
    }
    const extra = varint32Bytes(size) - 1;
    this.#reserve(extra);
    this.#buffer.copyWithin(start + extra, start, this.#length);
    putVarint32(this.#buffer, start - 1, size);
    this.#length += extra;
    for (; inside < apart.length; inside++) (apart[inside] as Apart).at += extra;
  }

  #varint64(low: number, high: number): void {
    this.#reserve(10);
    const buffer = this.#buffer;
    let at = this.#length;
    let lo = low >>> 0;
    let hi = high >>> 0;
    while (hi > 0 || lo > 0x7f) {
      buffer[at++] = (lo & 0x7f) | 0x80;
      lo = ((lo >>> 7) | (hi << 25)) >>> 0;
      hi >>>= 7;
    }
    buffer[at++] = lo;
    this.#length = at;
  }

  #reserve(extra: number): void {
    const needed = this.#length + extra;
    if (needed <= this.#buffer.length) return;
    const larger = new Uint8Array(Math.max(needed + afterLongBytes, this.#buffer.length * 2));
    larger.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = larger;
  }
}

const noneApart: readonly Apart[] = [];

function interleave(written: Uint8Array, apart: readonly Apart[]): Uint8Array {
  let size = written.length;
  for (const { value } of apart) size += value.length;
  const bytes = allocateBytes(size);
  let from = 0;
  let to = 0;
  for (const { at, value } of apart) {
    bytes.set(written.subarray(from, at), to);
    bytes.set(value, to + at - from);
    to += at - from + value.length;
    from = at;
  }
  bytes.set(written.subarray(from), to);
  return bytes;
}

function putVarint32(buffer: Uint8Array, start: number, value: number): number {
  let at = start;
  let rest = value;
  while (rest > 0x7f) {
    buffer[at++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  buffer[at++] = rest;
  return at;
}

function varint32Bytes(value: number): number {
  if (value < 1 << 7) return 1;
  if (value < 1 << 14) return 2;
  if (value < 1 << 21) return 3;
  return value < 1 << 28 ? 4 : 5;
}
