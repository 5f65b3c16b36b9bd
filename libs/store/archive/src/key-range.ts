// Ranges of keys.
import { compareBytes, keyAfter, prefixEnd } from "@keelson/base";
import type { KeyRange } from "./contract.ts";

export function singleKey(key: Uint8Array): KeyRange {
  return { from: key, to: keyAfter(key) };
}

export function keysWithPrefix(prefix: Uint8Array): KeyRange {
  const isUnbounded = prefix.every((byte) => byte === 0xff);
  return { from: prefix, to: isUnbounded ? undefined : prefixEnd(prefix) };
}

export function isSingleKey({ from, to }: KeyRange): boolean {
  return to?.length === from.length + 1 && compareBytes(to, keyAfter(from)) === 0;
}

export function isBefore(key: Uint8Array, to: Uint8Array | undefined): boolean {
  return to === undefined || compareBytes(key, to) < 0;
}

export function hasKey({ from, to }: KeyRange, key: Uint8Array): boolean {
  return compareBytes(key, from) >= 0 && isBefore(key, to);
}
