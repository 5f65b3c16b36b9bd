// The compares of a transaction. A missing key has version, revisions and lease 0, and every value compare on it is
// false. For a range, every key must pass; an empty range counts as one missing key.
import { compareBytes } from "@keelson/base";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { modRevisionOf, type PastView, scan, type StepMeter, type Steps, storedAt, summaryOf } from "@keelson/mvcc";
import { keyRange } from "./key-range.ts";

const target = etcdserverpb.CompareTarget;
const result = etcdserverpb.CompareResult;

/** Whether all compares hold at the view's revision. */
export function* allHold(view: PastView, compares: readonly etcdserverpb.Compare[], meter: StepMeter): Steps<boolean> {
  for (const compare of compares) {
    const holds =
      compare.rangeEnd.length === 0 ? holdsForKey(view, compare) : yield* holdsForRange(view, compare, meter);
    if (!holds) return false;
  }
  return true;
}

function holdsForKey(view: PastView, compare: etcdserverpb.Compare): boolean {
  const stored = storedAt(view, compare.key);
  return stored === undefined ? holdsForNone(compare) : holdsForStored(view, compare, stored);
}

function* holdsForRange(view: PastView, compare: etcdserverpb.Compare, meter: StepMeter): Steps<boolean> {
  const found = { keys: 0, allHold: true };
  const visit = (stored: Uint8Array): boolean => {
    found.keys++;
    found.allHold = holdsForStored(view, compare, stored);
    return found.allHold;
  };
  yield* scan(view, keyRange(compare.key, compare.rangeEnd), { readsValues: true, visit });
  if (meter.add(found.keys)) yield;
  return found.keys === 0 ? holdsForNone(compare) : found.allHold;
}

function holdsForStored(view: PastView, compare: etcdserverpb.Compare, stored: Uint8Array): boolean {
  // Fast path for the compare that Kubernetes sends with every update.
  if (compare.target === target.MOD) return agrees(compare, modRevisionOf(stored) - (compare.modRevision ?? 0));
  if (compare.target !== target.VALUE)
    return agrees(compare, orderOf(compare, { ...noKeyValue, ...summaryOf(stored) }));
  return agrees(compare, orderOf(compare, mvccpb.KeyValue.decode(view.log.whole(stored))));
}

const noKeyValue = mvccpb.KeyValue.decode(new Uint8Array(0));

function holdsForNone(compare: etcdserverpb.Compare): boolean {
  return compare.target !== target.VALUE && agrees(compare, orderOf(compare, noKeyValue));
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
