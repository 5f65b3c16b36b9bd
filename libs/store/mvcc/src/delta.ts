// Encodes a previous key-value as its difference to the one that replaced it. This runs in every put, so it only looks
// for bytes that kept their distance to the start or to the end, which covers edits in place and one change of length.
//
//   varint length of the result │ repeated: varint length, literal bytes │ unless complete: varint offset, varint length
import { allocateBytes, assert, putVarint, readVarint } from "@keelson/base";
import { keySpan } from "./key-value-bytes.ts";

/** The shortest run worth copying, and the step of the search. */
const matchBytesMin = 8;
/** The most that the numbers of one literal and one copy take. */
const numbersBytesMax = 12;

/** The longest difference. Values that could need more are stored apart (value-rows.ts). */
const deltaBytesMax = 1024;
const scratch = new Uint8Array(deltaBytesMax + numbersBytesMax);

/**
 * The difference that turns `base` into `target`; undefined unless it saves about half of `target`. The next call
 * overwrites the result.
 */
export function encodeDelta(base: Uint8Array, target: Uint8Array): Uint8Array | undefined {
  const room = Math.min(target.length >> 1, deltaBytesMax);
  const toEnd = base.length - target.length;
  let used = putVarint(scratch, 0, target.length);
  let done = 0;
  for (let at = 0; at + matchBytesMin <= target.length;) {
    const shift = matches(base, at, target, at) ? 0 : toEnd;
    if (!matches(base, at + shift, target, at)) {
      at += matchBytesMin;
      continue;
    }
    let from = at;
    while (from > done && from + shift > 0 && target[from - 1] === base[from - 1 + shift]) from--;
    const end = Math.min(target.length, base.length - shift);
    for (at += matchBytesMin; at < end && target[at] === base[at + shift];) at++;
    if (used + from - done > room) return undefined;
    used = putVarint(scratch, putVarint(scratch, putLiteral(used, target, done, from), from + shift), at - from);
    done = at;
  }
  if (used + target.length - done > room) return undefined;
  if (done < target.length) used = putLiteral(used, target, done, target.length);
  return scratch.subarray(0, used);
}

/** `encodeDelta` for two key-values of one key that have no values: it copies the key, and searches nothing. */
export function encodeKeyDelta(base: Uint8Array, target: Uint8Array): Uint8Array | undefined {
  const keyEnd = keySpan(base, 0).end;
  if (keyEnd < matchBytesMin) return undefined;
  const afterLiteral = putLiteral(putVarint(scratch, 0, target.length), target, 0, 0);
  const afterCopy = putVarint(scratch, putVarint(scratch, afterLiteral, 0), keyEnd);
  return scratch.subarray(0, putLiteral(afterCopy, target, keyEnd, target.length));
}

function matches(base: Uint8Array, baseAt: number, target: Uint8Array, at: number): boolean {
  if (baseAt < 0 || baseAt + matchBytesMin > base.length) return false;
  for (let i = 0; i < matchBytesMin; i++) if (base[baseAt + i] !== target[at + i]) return false;
  return true;
}

function putLiteral(at: number, target: Uint8Array, from: number, to: number): number {
  let used = putVarint(scratch, at, to - from);
  for (let i = from; i < to; i++) scratch[used++] = target[i] as number;
  return used;
}

const number = { value: 0, next: 0 };

/** The `target` that a difference was made from. */
export function applyDelta(base: Uint8Array, delta: Uint8Array): Uint8Array {
  readVarint(delta, 0, number);
  const target = allocateBytes(number.value);
  let done = 0;
  for (let at = number.next; at < delta.length; at = number.next) {
    readVarint(delta, at, number);
    for (let left = number.value; left > 0; left--) target[done++] = delta[number.next++] as number;
    if (done === target.length) break;
    readVarint(delta, number.next, number);
    const from = number.value;
    readVarint(delta, number.next, number);
    target.set(base.subarray(from, from + number.value), done);
    done += number.value;
  }
  assert(done === target.length, "a difference yields its stated length", { done, length: target.length });
  return target;
}
