// Scans and counts the keys of a range at a revision, in bounded steps. Writes may run between two steps.
//
// While the tables are at that revision, a scan reads the current table alone. Otherwise it merges the current keys with
// the tombstones of deleted keys, and reads the history of those that have changed since (history.ts).
import { keyAfter } from "@keelson/base";
import type { KeyBounds } from "./contract.ts";
import { growthAfter } from "./growth.ts";
import { type PastView, valueBefore, valueBeforeDeletion } from "./history.ts";
import { keyOf, modRevisionOf, wholeLengthOf } from "./key-value-bytes.ts";
import { countedEventsPerKey, countedEventsPerRow, historyLookupRows } from "./limits.ts";
import { mergeRows } from "./merge-rows.ts";
import { decodeU64 } from "./row-keys.ts";
import { StepMeter, type Steps } from "./steps.ts";

export interface ScanOptions {
  readonly reverse?: boolean;
  /** Whether the caller reads the values, so that their size counts towards a step. */
  readonly readsValues: boolean;
  /** Gets each stored key-value, which may be a reference. It returns false to end the scan. */
  readonly visit: (kv: Uint8Array) => boolean;
}

/** Visits the keys in order. No cursor stays open across a pause: each step starts behind the last row of the one before. */
export function* scan(view: PastView, bounds: KeyBounds, { reverse = false, readsValues, visit }: ScanOptions): Steps {
  const meter = new StepMeter(view.log.stepSize);
  for (let rest = bounds; ;) {
    const step: { lastKey?: Uint8Array } = {};
    const take = (kv: Uint8Array | undefined, key: Uint8Array | undefined, rows: number): boolean => {
      if (kv !== undefined && !visit(kv)) return false;
      if (!meter.add(rows, kv !== undefined && readsValues ? wholeLengthOf(kv) : 0)) return true;
      step.lastKey = key ?? keyOf(kv as Uint8Array);
      return false;
    };
    if (view.isCurrent()) visitCurrent(view, rest, { reverse, take });
    else visitPast(view, rest, { reverse, take });
    if (step.lastKey === undefined) return;
    rest = reverse ? { from: rest.from, to: step.lastKey } : { from: keyAfter(step.lastKey), to: rest.to };
    yield;
  }
}

/** The stored key-values of a range, one array for each step. An array may be empty. */
export function* scanPages(
  view: PastView,
  bounds: KeyBounds,
  { readsValues }: Pick<ScanOptions, "readsValues">,
): Generator<Uint8Array[], void> {
  const page: Uint8Array[] = [];
  for (const _ of scan(view, bounds, { readsValues, visit: (kv) => page.push(kv) > 0 })) yield page.splice(0);
  yield page;
}

interface RowVisit {
  readonly reverse: boolean;
  /** Gets a row's key-value, or only its key if it had none at the revision, and what reading it cost. False stops. */
  readonly take: (kv: Uint8Array | undefined, key: Uint8Array | undefined, rows: number) => boolean;
}

function visitCurrent({ tables }: PastView, { from, to }: KeyBounds, { reverse, take }: RowVisit): void {
  if (!reverse) return tables.current.visit(from, to, (kv) => take(kv, undefined, 1));
  for (const { key, value } of tables.current.range(from, to, { reverse })) if (!take(value, key, 1)) return;
}

/** Before the first tombstone there is nothing to merge, so those rows are read without their keys. */
function visitPast(view: PastView, bounds: KeyBounds, visit: RowVisit): void {
  if (visit.reverse) return visitMerged(view, bounds, visit);
  const [tombstone] = view.tables.tombstones.range(bounds.from, bounds.to, { limit: 1 });
  const takeRow = (current: Uint8Array): boolean => {
    if (modRevisionOf(current) <= view.revision) return visit.take(current, undefined, 1);
    const key = keyOf(current);
    return visit.take(valueBefore(view, key, current), key, historyLookupRows);
  };
  const step = { goesOn: true };
  view.tables.current.visit(bounds.from, tombstone?.key ?? bounds.to, (current) => (step.goesOn = takeRow(current)));
  if (step.goesOn && tombstone !== undefined) visitMerged(view, { from: tombstone.key, to: bounds.to }, visit);
}

function visitMerged(view: PastView, { from, to }: KeyBounds, { reverse, take }: RowVisit): void {
  const { tables } = view;
  const rows = mergeRows(
    tables.current.range(from, to, { reverse }),
    tables.tombstones.range(from, to, { reverse }),
    reverse,
  );
  for (const { entry, isOfSecond: isTombstone } of rows) {
    const current = isTombstone ? undefined : entry.value;
    const changed = isTombstone ? decodeU64(entry.value) : modRevisionOf(entry.value);
    if (changed <= view.revision) {
      if (!take(current, entry.key, 1)) return;
      continue;
    }
    const past = isTombstone ? valueBeforeDeletion(view, entry.key, changed) : valueBefore(view, entry.key, current);
    if (!take(past, entry.key, historyLookupRows)) return;
  }
}

/**
 * Counts the keys of a range: the current count, corrected by the creations and deletions since the view's revision. If
 * there are so many of those that scanning the range is cheaper, it scans.
 */
export function* count(view: PastView, bounds: KeyBounds): Steps<number> {
  const { log, counts } = view;
  let keys = counts.count(bounds.from, bounds.to);
  if (view.isCurrent()) return keys;
  const eventsPerStep = log.stepSize.rows * countedEventsPerRow;
  const currentKeys = keys;
  let events = 0;
  let pauseAt = eventsPerStep;
  for (const growth of growthAfter(log, view.revision, bounds)) {
    keys -= growth.keys;
    events += growth.events;
    const eventsMax = Math.max(eventsPerStep, countedEventsPerKey * Math.max(keys, currentKeys));
    if (events > eventsMax) return yield* countByScan(view, bounds);
    if (events < pauseAt) continue;
    pauseAt = events + eventsPerStep;
    yield;
  }
  return keys;
}

function* countByScan(view: PastView, bounds: KeyBounds): Steps<number> {
  let keys = 0;
  yield* scan(view, bounds, { readsValues: false, visit: () => ++keys > 0 });
  return keys;
}
