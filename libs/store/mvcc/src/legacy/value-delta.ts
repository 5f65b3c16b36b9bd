// The differences of data format 3, whose events hold small values (../delta.ts has the encoding). This runs in every put,
// so it only looks for bytes that kept their distance to the start or to the end. That covers edits in place and one change
// of length.
import { putVarint } from "@keelson/base";
import { deltaBytesMax, matchBytesMin, putLiteral, scratch } from "../delta.ts";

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

function matches(base: Uint8Array, baseAt: number, target: Uint8Array, at: number): boolean {
  if (baseAt < 0 || baseAt + matchBytesMin > base.length) return false;
  for (let i = 0; i < matchBytesMin; i++) if (base[baseAt + i] !== target[at + i]) return false;
  return true;
}
