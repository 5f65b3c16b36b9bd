// [key, range_end) as etcd reads it: empty end means the one key, "\0" means no upper end.
import { compareBytes, emptyBytes, equalBytes, keyAfter } from "@keelson/base";

export interface KeyRange {
  readonly from: Uint8Array;
  /** Undefined: no upper end. */
  readonly to: Uint8Array | undefined;
  /** Exactly the key `from`. */
  readonly single: boolean;
}

export type KeyRequest = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

/** The range of every key. */
export const allKeys: KeyRange = { from: emptyBytes, to: undefined, single: false };

export function keyRange(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
  if (rangeEnd.length === 0) return { from: key, to: keyAfter(key), single: true };
  const open = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return { from: key, to: open ? undefined : rangeEnd, single: false };
}

export function inKeyRange({ from, to, single }: KeyRange, key: Uint8Array): boolean {
  return single ? equalBytes(key, from) : compareBytes(key, from) >= 0 && isBefore(key, to);
}

/** Whether the key lies before the end of a range. */
export function isBefore(key: Uint8Array, to: Uint8Array | undefined): boolean {
  return to === undefined || compareBytes(key, to) < 0;
}
