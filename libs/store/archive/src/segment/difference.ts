// The difference between two byte strings: the target's length, then pairs of new bytes and a copy from the base. It
// knows nothing of JSON or protobuf. Most changes replace or insert a few bytes, so the search first looks where the
// last match would continue, and builds a hash table of the base only when that fails for a while.
import { allocateBytes } from "@keelson/base";
import { ByteReader, ByteWriter, WireError } from "@keelson/wire";

/** A shorter match costs more than its bytes. */
const matchBytesMin = 8;
/** The table has the hash of `hashedBytes` at every `hashStride`-th offset of the base. */
const hashedBytes = 32;
const hashStride = 16;
const tableCellsMax = 256 * 1024;
/** The last probe is the end, where two versions of a JSON object tend to agree. The start is left out: ciphertexts share a prefix. */
const probes = 8;
const probeBytes = 2;

/** The difference that turns `base` into `target`; undefined when over half of the target is new. */
export function differenceOf(base: Uint8Array, target: Uint8Array): Uint8Array | undefined {
  const matcher = new Matcher(base, target);
  const out = new ByteWriter();
  out.uint32(target.length);
  let newBytesLeft = target.length >> 1;
  for (let done = 0; done < target.length;) {
    const { start, baseStart, length } = matcher.next(done, done + newBytesLeft);
    newBytesLeft -= start - done;
    if (newBytesLeft < 0) break;
    out.bytes(target.subarray(done, start));
    out.uint32(baseStart);
    out.uint32(length);
    done = start + length;
  }
  const difference = out.finish();
  return newBytesLeft < 0 ? undefined : difference;
}

/** Whether the two agree in any of a few places, counted from their start or from their end. It searches nothing. */
export function mayResemble(base: Uint8Array, target: Uint8Array): boolean {
  const toEnd = base.length - target.length;
  for (let probe = 1; probe <= probes; probe++) {
    const at = Math.floor(((target.length - probeBytes) * probe) / probes);
    if (agreeAt(base, at, target, at) || agreeAt(base, at + toEnd, target, at)) return true;
  }
  return false;
}

function agreeAt(base: Uint8Array, baseAt: number, target: Uint8Array, at: number): boolean {
  if (at < 0 || baseAt < 0 || baseAt + probeBytes > base.length) return false;
  for (let i = 0; i < probeBytes; i++) if (base[baseAt + i] !== target[at + i]) return false;
  return true;
}

/** Throws WireError when `difference` does not fit `base`. */
export function applyDifference(base: Uint8Array, difference: Uint8Array): Uint8Array {
  const reader = new ByteReader(difference);
  const target = allocateBytes(reader.uint32());
  let at = 0;
  while (!reader.done) {
    const added = reader.bytes();
    const baseStart = reader.uint32();
    const length = reader.uint32();
    if (baseStart + length > base.length || at + added.length + length > target.length)
      throw new WireError("a difference does not fit its base");
    target.set(added, at);
    target.set(base.subarray(baseStart, baseStart + length), at + added.length);
    at += added.length + length;
  }
  if (at !== target.length) throw new WireError("a difference ends early");
  return target;
}

type Match = { readonly start: number; readonly baseStart: number; readonly length: number };

class Matcher {
  readonly #base: DataView;
  readonly #target: DataView;
  readonly #baseLength: number;
  readonly #targetLength: number;
  /** The offset in the base minus the offset in the target, of the last match. */
  #shift = 0;
  /** The number of cells of `table` that hold the base, minus one; undefined until they are filled. */
  #mask: number | undefined;

  constructor(base: Uint8Array, target: Uint8Array) {
    this.#base = new DataView(base.buffer, base.byteOffset, base.length);
    this.#target = new DataView(target.buffer, target.byteOffset, target.length);
    this.#baseLength = base.length;
    this.#targetLength = target.length;
  }

  /** The next match that is found from `from` to `until`, or an empty one at the end of the target. */
  next(from: number, until: number): Match {
    const endShift = this.#baseLength - this.#targetLength;
    const last = Math.min(until, this.#targetLength - matchBytesMin);
    // The step grows so that ciphertext is given up quickly. It is odd, so it reaches every offset of the stride.
    for (let at = from; at <= last; at += 1 + 2 * ((at - from) >> 6)) {
      if (this.#matches(at, at + this.#shift)) return this.#extend(from, at);
      const shift = this.#matches(at, at + endShift) ? endShift : this.#lookUp(at, at - from);
      if (shift === undefined) continue;
      this.#shift = shift;
      return this.#extend(from, at);
    }
    return { start: this.#targetLength, baseStart: 0, length: 0 };
  }

  #matches(at: number, baseAt: number): boolean {
    return (
      baseAt >= 0 &&
      baseAt + matchBytesMin <= this.#baseLength &&
      this.#target.getInt32(at) === this.#base.getInt32(baseAt) &&
      this.#target.getInt32(at + 4) === this.#base.getInt32(baseAt + 4)
    );
  }

  #lookUp(at: number, unmatchedBytes: number): number | undefined {
    if (unmatchedBytes < hashedBytes || at + hashedBytes > this.#targetLength) return undefined;
    this.#mask ??= fillTable(this.#base);
    const baseAt = table[hashAt(this.#target, at) & this.#mask] as number;
    return this.#matches(at, baseAt) ? baseAt - at : undefined;
  }

  #extend(from: number, at: number): Match {
    const [base, target, shift] = [this.#base, this.#target, this.#shift];
    let start = at;
    while (start > from && start + shift > 0 && target.getUint8(start - 1) === base.getUint8(start + shift - 1))
      start--;
    const endMax = Math.min(this.#targetLength, this.#baseLength - shift);
    let end = at;
    while (end + 4 <= endMax && target.getInt32(end, true) === base.getInt32(end + shift, true)) end += 4;
    while (end < endMax && target.getUint8(end) === base.getUint8(end + shift)) end++;
    return { start, baseStart: start + shift, length: end - start };
  }
}

/** Shared by all searches, because allocating it costs more than a short search. A larger base shares its cells. */
const table = new Int32Array(tableCellsMax);

/** Returns the mask for a hash. */
function fillTable(base: DataView): number {
  const cells = Math.min(tableCellsMax, 2 ** (33 - Math.clz32(base.byteLength / hashStride)));
  table.fill(-1, 0, cells);
  for (let at = 0; at + hashedBytes <= base.byteLength; at += hashStride) table[hashAt(base, at) & (cells - 1)] = at;
  return cells - 1;
}

function hashAt(view: DataView, at: number): number {
  let hash = 0;
  for (let i = 0; i < hashedBytes; i += 4) {
    hash = Math.imul(hash ^ view.getInt32(at + i, true), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash;
}
