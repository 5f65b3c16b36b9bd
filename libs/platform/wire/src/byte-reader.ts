// The protobuf wire format reader. It is bounded by the buffer's length and by `maxDepth`, and strict about UTF-8. Any
// input either decodes or throws WireError; no other error leaves this file.

const utf8Decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const two32 = 0x1_0000_0000;

/** Nesting allowed in any message (protobuf's usual limit). */
export const maxDepth = 100;

/** An int64 is a number if it is a safe integer, and otherwise a bigint. Equal values are thus equal as keys of a Map. */
export type ExactInt64 = number | bigint;

/** The bytes are not a message of the expected type. */
export class WireError extends Error {
  readonly problem: string;

  constructor(problem: string) {
    super(`malformed protobuf: ${problem}`);
    this.name = "WireError";
    this.problem = problem;
  }
}

/** The message may be well-formed, but exceeds `maxDepth`. */
export class NestingError extends WireError {}

export class ByteReader {
  readonly #bytes: Uint8Array;
  #at: number;
  /** The upper 32 bits of the number read last, signed. */
  #high = 0;
  readonly end: number;
  readonly depth: number;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length, depth = 0) {
    if (depth > maxDepth) throw new NestingError(`nested deeper than ${maxDepth}`);
    this.#bytes = bytes;
    this.#at = start;
    this.end = end;
    this.depth = depth;
  }

  get done(): boolean {
    return this.#at >= this.end;
  }

  /** Where the next value begins. */
  get offset(): number {
    return this.#at;
  }

  /** Field key: number * 8 + wire type. */
  tag(): number {
    const key = this.uint32();
    if (key >>> 3 === 0) throw new WireError("field number 0");
    return key;
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  int32(): number {
    const first = this.#at < this.end ? this.#bytes[this.#at] : undefined;
    if (first === undefined || first >= 0x80) return this.#varint64();
    this.#at++;
    return first;
  }

  bool(): boolean {
    return this.#varint64() !== 0 || this.#high !== 0;
  }

  /** Signed 64-bit as a number; values beyond ±(2^53 - 1) saturate, which keeps every comparison with a real value right. */
  int64(): number {
    const low = this.#varint64() >>> 0;
    return this.#high === 0 ? low : saturate(this.#high * two32 + low);
  }

  uint64(): number {
    const low = this.#varint64() >>> 0;
    return this.#high === 0 ? low : saturate((this.#high >>> 0) * two32 + low);
  }

  exactInt64(): ExactInt64 {
    const low = this.#varint64() >>> 0;
    const rounded = this.#high * two32 + low;
    return Number.isSafeInteger(rounded) ? rounded : (BigInt(this.#high) << 32n) + BigInt(low);
  }

  bigint64(): bigint {
    return BigInt.asIntN(64, this.biguint64());
  }

  biguint64(): bigint {
    const low = this.#varint64() >>> 0;
    return (BigInt(this.#high >>> 0) << 32n) | BigInt(low);
  }

  double(): number {
    const at = this.#take(8);
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + at, 8).getFloat64(0, true);
  }

  /** A view into the message, not a copy. */
  bytes(): Uint8Array {
    const length = this.uint32();
    const at = this.#take(length);
    return this.#bytes.subarray(at, at + length);
  }

  string(): string {
    const raw = this.bytes();
    try {
      return utf8Decoder.decode(raw);
    } catch {
      throw new WireError("string is not UTF-8");
    }
  }

  /** A reader over a nested message, one level deeper. */
  nested(): ByteReader {
    const length = this.uint32();
    const at = this.#take(length);
    return new ByteReader(this.#bytes, at, at + length, this.depth + 1);
  }

  /** Skips the value of a field that this version does not know. */
  skip(key: number): void {
    const wireType = key & 7;
    if (wireType === 0) this.#varint64();
    else if (wireType === 1) this.#take(8);
    else if (wireType === 2) this.#take(this.uint32());
    else if (wireType === 5) this.#take(4);
    else throw new WireError(`wire type ${wireType}`);
  }

  #take(length: number): number {
    const at = this.#at;
    if (length > this.end - at) throw new WireError("length runs past the end");
    this.#at = at + length;
    return at;
  }

  /** Returns the lower 32 bits, signed, and leaves the others in `#high`. */
  #varint64(): number {
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      const byte = this.#at < this.end ? this.#bytes[this.#at] : undefined;
      if (byte === undefined) throw new WireError("number runs past the end");
      this.#at++;
      const bits = byte & 0x7f;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= bits << 28;
        high |= bits >>> 4;
      } else high |= bits << (shift - 32);
      if (byte >= 0x80) continue;
      this.#high = high;
      return low;
    }
    throw new WireError("number longer than 10 bytes");
  }
}

/** Returns the safe integer that is nearest to the value. */
export function saturate(value: number): number {
  if (value > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
  return value < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : value;
}
