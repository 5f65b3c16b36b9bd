// CRC-32C (Castagnoli, RFC 3720 appendix B.4), reflected, slicing-by-16. Used for WAL records, state hashes and etcd's
// HashKV: every byte that is written passes here twice on each member. One table of signed numbers, because V8 keeps
// those in registers.

const polynomial = 0x82f63b78;

/** Sixteen tables of 256: the k-th is what a byte does to the sum k bytes later. */
const table = buildTable();
/** Four tables of 256, one for each byte of a length: x to the power of that many bits. Few programs need them. */
const lazy: { powers?: Int32Array } = {};

/** From this length on, a DataView saves more than it costs. */
const wordwiseBytesMin = 256;

/** From this length on, native code saves more than the call costs. */
const nativeBytesMin = 512;

type Crc32c = (bytes: Uint8Array, seed: number) => number;

const native: { crc32c?: Crc32c } = {};

/** Has long inputs summed by a faster implementation of the same function, for the rest of the process. */
export function accelerateCrc32c(implementation: Crc32c): void {
  native.crc32c = implementation;
}

/** Continues a CRC-32C over `bytes`; start with 0. Returns an unsigned 32-bit integer. */
export function crc32c(bytes: Uint8Array, seed = 0, start = 0, end = bytes.length): number {
  if (end - start >= nativeBytesMin && native.crc32c !== undefined)
    return native.crc32c(end - start === bytes.length ? bytes : bytes.subarray(start, end), seed >>> 0);
  let crc = ~seed;
  let at = start;
  if (end - start >= wordwiseBytesMin) {
    const length = (end - start) & ~15;
    crc = wordwise(new DataView(bytes.buffer, bytes.byteOffset + start, length), length, crc);
    at += length;
  }
  for (; at + 16 <= end; at += 16) {
    crc =
      after(15, (crc ^ (bytes[at] as number)) & 0xff) ^
      after(14, ((crc >>> 8) ^ (bytes[at + 1] as number)) & 0xff) ^
      after(13, ((crc >>> 16) ^ (bytes[at + 2] as number)) & 0xff) ^
      after(12, (crc >>> 24) ^ (bytes[at + 3] as number)) ^
      after(11, bytes[at + 4] as number) ^
      after(10, bytes[at + 5] as number) ^
      after(9, bytes[at + 6] as number) ^
      after(8, bytes[at + 7] as number) ^
      after(7, bytes[at + 8] as number) ^
      after(6, bytes[at + 9] as number) ^
      after(5, bytes[at + 10] as number) ^
      after(4, bytes[at + 11] as number) ^
      after(3, bytes[at + 12] as number) ^
      after(2, bytes[at + 13] as number) ^
      after(1, bytes[at + 14] as number) ^
      after(0, bytes[at + 15] as number);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ after(0, (crc ^ (bytes[at] as number)) & 0xff);
  return ~crc >>> 0;
}

/**
 * `crc32c(bytes, seed)`, given the same bytes' CRC from another seed. A CRC is linear, so the results differ by the seeds'
 * difference, multiplied by x to the power of the number of bits. Long inputs are therefore not read again.
 */
export function crc32cAgain(
  bytes: Uint8Array,
  seed: number,
  known: { readonly seed: number; readonly crc: number },
): number {
  if (bytes.length < wordwiseBytesMin) return crc32c(bytes, seed);
  const powers = (lazy.powers ??= buildPowers());
  let difference = seed ^ known.seed;
  for (let rest = bytes.length, digit = 0; rest > 0; rest >>>= 8, digit++)
    if ((rest & 0xff) !== 0) difference = multiply(difference, powers[(digit << 8) + (rest & 0xff)] as number);
  return (known.crc ^ difference) >>> 0;
}

/** The product of two polynomials, modulo that of the CRC. The highest bit is the coefficient of 1. */
function multiply(a: number, b: number): number {
  let product = 0;
  for (let bits = a, shifted = b; bits !== 0; bits <<= 1) {
    product ^= shifted & (bits >> 31);
    shifted = (shifted >>> 1) ^ (polynomial & -(shifted & 1));
  }
  return product;
}

function buildPowers(): Int32Array {
  const built = new Int32Array(4 * 256);
  const one = 1 << 31;
  for (let at = 0, factor = one >>> 8; at < built.length; at += 256) {
    built[at] = one;
    for (let i = 1; i < 256; i++) built[at + i] = multiply(built[at + i - 1] as number, factor);
    factor = multiply(built[at + 255] as number, factor);
  }
  return built;
}

/** Reads four bytes at a time. `length` is a multiple of 16. */
function wordwise(view: DataView, length: number, seed: number): number {
  let crc = seed;
  for (let at = 0; at < length; at += 16) {
    // The first word comes last, because only it depends on the previous round.
    crc =
      afterWord(8, view.getInt32(at + 4, true)) ^
      afterWord(4, view.getInt32(at + 8, true)) ^
      afterWord(0, view.getInt32(at + 12, true)) ^
      afterWord(12, view.getInt32(at, true) ^ crc);
  }
  return crc;
}

function afterWord(bytesLater: number, word: number): number {
  return (
    after(bytesLater + 3, word & 0xff) ^
    after(bytesLater + 2, (word >>> 8) & 0xff) ^
    (after(bytesLater + 1, (word >>> 16) & 0xff) ^ after(bytesLater, word >>> 24))
  );
}

function after(bytesLater: number, byte: number): number {
  return table[(bytesLater << 8) + byte] as number;
}

function buildTable(): Int32Array {
  const built = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
    built[byte] = crc;
  }
  for (let at = 256; at < built.length; at++) {
    const crc = built[at - 256] as number;
    built[at] = (crc >>> 8) ^ (built[crc & 0xff] as number);
  }
  return built;
}
