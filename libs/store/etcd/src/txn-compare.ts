// The compares of a transaction. A missing key has version, revisions and lease 0, and every value compare on it is
// false. For a range, every key must pass; an empty range counts as one missing key.
import { compareBytes } from "@keelson/base";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import type { MvccStore } from "@keelson/mvcc";
import { keyRange } from "./key-range.ts";

const target = etcdserverpb.CompareTarget;
const result = etcdserverpb.CompareResult;

/** Whether all compares hold in the state as it is now. */
export function allHold(store: MvccStore, compares: readonly etcdserverpb.Compare[]): boolean {
  return compares.every((compare) => holds(store, compare));
}

function holds(store: MvccStore, compare: etcdserverpb.Compare): boolean {
  if (compare.rangeEnd.length === 0) {
    // Fast path for the compare that Kubernetes sends with every update.
    if (compare.target === target.MOD)
      return agrees(compare, (store.modRevision(compare.key) ?? 0) - (compare.modRevision ?? 0));
    const kv = store.get(compare.key);
    return kv === undefined ? holdsForNone(compare) : holdsFor(compare, mvccpb.KeyValue.decode(kv));
  }
  const range = keyRange(compare.key, compare.rangeEnd);
  let found = false;
  for (const kv of store.scan(range.from, range.to)) {
    found = true;
    if (!holdsFor(compare, mvccpb.KeyValue.decode(kv))) return false;
  }
  return found || holdsForNone(compare);
}

const noKeyValue = mvccpb.KeyValue.decode(new Uint8Array(0));

function holdsForNone(compare: etcdserverpb.Compare): boolean {
  return compare.target !== target.VALUE && holdsFor(compare, noKeyValue);
}

function holdsFor(compare: etcdserverpb.Compare, kv: mvccpb.KeyValue): boolean {
  return agrees(compare, orderOf(compare, kv));
}

/** Whether the ordering of the stored and the given value satisfies the compare's operator. */
function agrees(compare: etcdserverpb.Compare, order: number): boolean {
  switch (compare.result) {
    case result.EQUAL:
      return order === 0;
    case result.NOT_EQUAL:
      return order !== 0;
    case result.GREATER:
      return order > 0;
    case result.LESS:
      return order < 0;
    default:
      return true; // as etcd: an unknown result constrains nothing
  }
}

/** Negative, zero or positive as the stored side is less than, equal to or greater than the given one. */
function orderOf(compare: etcdserverpb.Compare, kv: mvccpb.KeyValue): number {
  switch (compare.target) {
    case target.VALUE:
      return compareBytes(kv.value, compare.value ?? new Uint8Array(0));
    case target.VERSION:
      return kv.version - (compare.version ?? 0);
    case target.CREATE:
      return kv.createRevision - (compare.createRevision ?? 0);
    case target.MOD:
      return kv.modRevision - (compare.modRevision ?? 0);
    case target.LEASE:
      return kv.lease < (compare.lease ?? 0n) ? -1 : Number(kv.lease > (compare.lease ?? 0n));
    default:
      return 0;
  }
}
