// Reads tables of the data formats 1 to 3, and copies them into a new store. It never changes them.
//
// These formats have no value log. The table `events` holds the segments themselves, and the undo log's rows hold their
// events. In formats 1 and 2 every key-value is whole. In format 3 it may be a reference without an ID, whose value is in
// the table `values`. Counts, tombstones and the history index are not read: the new store derives its own.
import { allocateBytes, assert, emptyBytes, keyAfter, must, prefixEnd, text } from "@keelson/base";
import type { OrderedTable, TableEntry } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import { keyOf, modRevisionOf, valueSpan, writeAroundValue } from "./key-value-bytes.ts";
import { oldTablePageRows } from "./limits.ts";
import type { MvccStore } from "./mvcc-store.ts";
import { pagedRunsBetween, type SegmentSource } from "./reader/plain-runs.ts";
import { RecordIndex } from "./reader/record-index.ts";
import { decodeU64, encodeU64, writeNumber } from "./row-keys.ts";
import { lastOf, type LoggedEvent, parseSegment, type Segment } from "./segment.ts";
import { StepMeter, type Steps, type StepSize } from "./steps.ts";
import { metaKey, type Tables } from "./tables.ts";
import { savedEvents, undoRowPrefix } from "./undo-log.ts";
import type { LeaseChange } from "./write-txn.ts";

export class OldTables implements SegmentSource {
  readonly stepSize: StepSize;
  readonly meta: storepb.MetaRow;
  readonly #tables: Tables;

  constructor(tables: Tables, stepSize: StepSize) {
    this.stepSize = stepSize;
    this.meta = OldTables.metaOf(tables);
    this.#tables = tables;
  }

  static metaOf(tables: Tables): storepb.MetaRow {
    return storepb.MetaRow.decode(must(tables.meta.get(metaKey), "tables with a format have their metadata"));
  }

  /**
   * Fills an empty store with all but the metadata, which the caller loads last. `reattach` is told the lease of each key.
   * Each step runs inside a write.
   */
  *copyInto(store: MvccStore, reattach: (change: LeaseChange) => void): Steps {
    const tables = this.#tables;
    const meter = new StepMeter(this.stepSize);
    for (const name of ["leases", "alarms", "settings"] as const) {
      for (const { key, value } of rowsOf(tables[name])) {
        store.tables[name].put(key, value);
        if (meter.add(1, value.length)) yield;
      }
    }
    for (const { key, value } of rowsOf(tables.heads)) store.loadHead(text(key), decodeU64(value));
    for (const { value } of rowsOf(tables.current)) {
      const kv = store.loadCurrent(this.whole(value));
      reattach({ key: kv.key, from: 0n, to: kv.lease });
      if (meter.add(1, kv.value.length)) yield;
    }
    // The current keys have a part of a transaction that a crash has interrupted. Raft will apply its entry again.
    for (const { key, previous } of this.#interruptedEvents()) {
      const restored = previous && this.whole(previous);
      reattach(restored === undefined ? store.dropCurrent(key) : store.replaceCurrent(restored));
      if (meter.add(1, restored?.length)) yield;
    }
    // Compacted revisions that are not swept yet may still be waiting for the archive.
    for (const run of pagedRunsBetween(this, this.meta.sweptRevision, this.meta.revision)) {
      if (run === undefined) continue;
      const loader = store.beginLoadingEvents(run.length);
      for (const piece of run.pieces()) {
        loader.push(piece);
        if (meter.add(1, piece.length)) yield;
      }
      loader.finish();
    }
  }

  /** A value has a head row and, unless that has all of it, a tail row. */
  readonly whole = (stored: Uint8Array): Uint8Array => {
    const span = valueSpan(stored);
    if (!span.isReference) return stored;
    const { start, length, end } = span;
    const kv = allocateBytes(start + length + stored.length - end);
    writeAroundValue(stored, span, kv, 0);
    let read = this.#tables.values.copyTo(valueKey(stored, "head"), kv, start);
    if (read < length) read += this.#tables.values.copyTo(valueKey(stored, "tail"), kv, start + read);
    assert(read === length, "a reference has its whole value", { length, read });
    return kv;
  };

  indexOf(record: Uint8Array): RecordIndex {
    return new RecordIndex(this.stepSize.rows).update(record);
  }

  segmentFrom(revision: number): Segment | undefined {
    const { events } = this.#tables;
    const [before] = events.range(emptyBytes, encodeU64(revision + 1), { limit: 1, reverse: true });
    const segment = before && parseSegment(before.value);
    if (segment !== undefined && lastOf(segment) >= revision) return segment;
    const [after] = events.range(encodeU64(revision), undefined, { limit: 1 });
    return after && parseSegment(after.value);
  }

  /** The events of the undo log, last first. */
  *#interruptedEvents(): Generator<LoggedEvent, void> {
    const { meta } = this.#tables;
    const rows = [...meta.range(undoRowPrefix, prefixEnd(undoRowPrefix), { keysOnly: true, reverse: true })];
    for (const { key } of rows) yield* savedEvents(must(meta.get(key), "the row was just listed")).toReversed();
  }
}

/** All rows of a table. No cursor stays open between two of them, so the caller may pause. */
function* rowsOf(table: Pick<OrderedTable, "range">): Generator<TableEntry, void> {
  for (let from: Uint8Array = emptyBytes; ;) {
    const page = [...table.range(from, undefined, { limit: oldTablePageRows })];
    yield* page;
    const last = page[oldTablePageRows - 1];
    if (last === undefined) return;
    from = keyAfter(last.key);
  }
}

/** The key of a value's row: its mod revision, a byte for the part, and its key. */
function valueKey(reference: Uint8Array, part: "head" | "tail"): Uint8Array {
  const key = keyOf(reference);
  const out = writeNumber(allocateBytes(9 + key.length), modRevisionOf(reference), 8);
  out[8] = part === "head" ? 0 : 1;
  out.set(key, 9);
  return out;
}
