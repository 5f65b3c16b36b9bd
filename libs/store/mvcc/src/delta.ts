// Encodes a previous key-value as its difference to the one that replaced it. The two share at least their key.
//
//   varint length of the result │ repeated: varint length, literal bytes │ unless complete: varint offset, varint length
import { allocateBytes, assert, putVarint, readVarint } from "@keelson/base";
import { keySpan } from "./key-value-bytes.ts";

/** The shortest run worth copying. */
const matchBytesMin = 8;

/** Each difference is encoded here, so the next one overwrites it. It holds only the fields that follow the key. */
const scratch = new Uint8Array(128);

/** The difference between two references of one key: it copies the key. Undefined if that is too short to pay. */
export function encodeKeyDelta(base: Uint8Array, target: Uint8Array): Uint8Array | undefined {
  const keyEnd = keySpan(base, 0).end;
  if (keyEnd < matchBytesMin) return undefined;
  const afterLiteral = putLiteral(putVarint(scratch, 0, target.length), target, 0, 0);
  const afterCopy = putVarint(scratch, putVarint(scratch, afterLiteral, 0), keyEnd);
  return scratch.subarray(0, putLiteral(afterCopy, target, keyEnd, target.length));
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
