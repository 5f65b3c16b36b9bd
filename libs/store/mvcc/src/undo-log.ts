// Makes a transaction atomic although it spans several commits of the storage.
//
// A delete of a million keys changes millions of rows, far more than one commit should hold in memory. So the storage
// goes on committing while the transaction pauses between its steps, and a crash can leave a part of it on disk:
//   1. Before each pause, the events since the last one are saved here, in the same write as the rows that they changed.
//   2. Until the transaction ends, the metadata row names the revision and the Raft index before it.
//   3. The write that ends it stores its record and deletes the saved events. They are entries of the value log,
//      and become pieces of the record without being written again.
//   4. A member that finds saved events when it starts undoes them, last first. Raft then applies the entry again.
import { concatBytes, prefixEnd } from "@keelson/base";
import type { OrderedTable } from "@keelson/ports";
import { leaseOf, modRevisionOf } from "./key-value-bytes.ts";
import type { LoggedRecords } from "./log/logged-records.ts";
import { encodeU32, historyKey } from "./row-keys.ts";
import { EventCursor, type LoggedEvent } from "./segment.ts";
import type { StoreParts } from "./store-parts.ts";
import type { LeaseChange } from "./write-txn.ts";

/** The rows share the table of the metadata: this byte, then their number. */
export const undoRowPrefix = Uint8Array.of(2);

export class UndoLog {
  readonly #records: LoggedRecords;
  #rows = 0;

  constructor(meta: OrderedTable, records: LoggedRecords) {
    this.#records = records;
    for (const _ of meta.range(undoRowPrefix, prefixEnd(undoRowPrefix), { keysOnly: true })) this.#rows++;
  }

  get isEmpty(): boolean {
    return this.#rows === 0;
  }

  /** Saves events in the format of a record. */
  push(events: Uint8Array): void {
    this.#records.saveEvents(rowKey(this.#rows++), events);
  }

  /** Removes and returns the events that were saved last. */
  pop(): Uint8Array | undefined {
    return this.isEmpty ? undefined : this.#records.takeEvents(rowKey(--this.#rows));
  }

  /** Ends the transaction of this revision, whose record begins a segment. */
  finish(revision: number): void {
    if (this.isEmpty) return;
    const keys = Array.from({ length: this.#rows }, (_, number) => rowKey(number));
    this.#rows = 0;
    this.#records.finishEvents(keys, revision);
  }
}

function rowKey(number: number): Uint8Array {
  return concatBytes([undoRowPrefix, encodeU32(number)]);
}

/** Decodes the events of one step. */
export function savedEvents(saved: Uint8Array): LoggedEvent[] {
  const events: LoggedEvent[] = [];
  for (const cursor = new EventCursor(saved, 0); cursor.at < saved.length;) events.push(cursor.advance().event(0));
  return events;
}

/** Reverts the rows that saved events changed, and returns how their keys' leases change back. */
export function undoEvents(parts: StoreParts, saved: Uint8Array): LeaseChange[] {
  return savedEvents(saved)
    .toReversed()
    .map((event) => undoEvent(parts, event));
}

function undoEvent({ tables, log, history, counts }: StoreParts, event: LoggedEvent): LeaseChange {
  const { deleted, key, kv, previous } = event;
  const revision = modRevisionOf(kv);
  log.values.delete(kv);
  if (previous === undefined) {
    tables.current.delete(key);
    counts.removed(key);
    history.undoCreation(key, revision);
  } else {
    tables.current.put(key, previous);
  }
  // A transaction that may pause begins a segment, so no earlier revision shares this row.
  tables.history.delete(historyKey(key, revision));
  if (deleted) {
    counts.added(key);
    tables.tombstones.delete(key);
  }
  return { key, from: leaseOf(kv), to: previous === undefined ? 0n : leaseOf(previous) };
}
