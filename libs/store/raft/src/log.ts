// One member's log since the last compaction, held in memory. It tracks four indexes:
//
//   snapshot ≤ applied ≤ committed ≤ last      committed may be ahead of stable
//   stable ≤ submitted ≤ last                  submitted: passed to the disk; stable: synced
//
// A truncation lowers `submitted` and `stable`. It never replaces a committed entry.
import { assert, must } from "@keelson/base";
import { type Entry, entryBytes, type HardState, type LogPosition } from "./entry.ts";

export interface RestoredLog {
  /** Position before the first entry; 0/0 for a log that was never compacted. */
  readonly snapshot: LogPosition;
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  /** The last index that the state machine has applied. */
  readonly applied: number;
}

export class RaftLog {
  #entries: Entry[];
  #snapshot: LogPosition;
  #bytes = 0;
  #committed: number;
  #applied: number;
  #submitted: number;
  #stable: number;

  constructor(restored: RestoredLog) {
    this.#entries = [...restored.entries];
    this.#snapshot = restored.snapshot;
    for (const entry of this.#entries) this.#bytes += entryBytes(entry);
    this.#submitted = this.lastIndex;
    this.#stable = this.lastIndex;
    this.#committed = Math.max(restored.hardState.commit, restored.applied, restored.snapshot.index);
    this.#applied = restored.applied;
    assert(this.#committed <= this.lastIndex, "the log contains every committed entry", {
      committed: this.#committed,
      last: this.lastIndex,
    });
    assert(this.#applied >= this.#snapshot.index, "the log starts at or before the applied index", {
      applied: this.#applied,
      snapshot: this.#snapshot.index,
    });
  }

  get snapshot(): LogPosition {
    return this.#snapshot;
  }
  get firstIndex(): number {
    return this.#snapshot.index + 1;
  }
  get lastIndex(): number {
    return this.#snapshot.index + this.#entries.length;
  }
  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#snapshot.term;
  }
  get committed(): number {
    return this.#committed;
  }
  get applied(): number {
    return this.#applied;
  }
  get stable(): number {
    return this.#stable;
  }
  /** Bytes of all entries held. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The term of an entry, or undefined when it is compacted or beyond the end of the log. */
  termAt(index: number): number | undefined {
    if (index === this.#snapshot.index) return this.#snapshot.term;
    return this.#entries[index - this.firstIndex]?.term;
  }

  has(position: LogPosition): boolean {
    return this.termAt(position.index) === position.term;
  }

  /** True when a log ending at `last` is at least as up to date as this one (paper 5.4.1). */
  isUpToDate(last: LogPosition): boolean {
    return last.term > this.lastTerm || (last.term === this.lastTerm && last.index >= this.lastIndex);
  }

  /** Entries from `from` to `to` inclusive, within `limits`. The first entry is returned even if it is too large. */
  slice(from: number, to: number, limits: { readonly bytesMax: number; readonly entriesMax: number }): Entry[] {
    const start = from - this.firstIndex;
    assert(start >= 0, "the requested entries are not compacted", { from, first: this.firstIndex });
    const stop = Math.min(to - this.firstIndex + 1, this.#entries.length, start + limits.entriesMax);
    let bytes = 0;
    let end = start;
    while (end < stop) {
      bytes += entryBytes(must(this.#entries[end], "entry within the log"));
      if (bytes > limits.bytesMax && end > start) break;
      end++;
    }
    return this.#entries.slice(start, end);
  }

  /** True when any entry from `from` to `to` inclusive satisfies the predicate. */
  someBetween(from: number, to: number, predicate: (entry: Entry) => boolean): boolean {
    for (let index = Math.max(from, this.firstIndex); index <= Math.min(to, this.lastIndex); index++) {
      if (predicate(must(this.#entries[index - this.firstIndex], "entry within the log"))) return true;
    }
    return false;
  }

  /** Appends one entry at the end of the log. */
  append(entry: Entry): void {
    assert(entry.index === this.lastIndex + 1, "entries are appended without a gap", {
      index: entry.index,
      last: this.lastIndex,
    });
    this.#entries.push(entry);
    this.#bytes += entryBytes(entry);
  }

  /**
   * Appends a leader's entries after `prev`. Returns the last index known to match the leader, or undefined when `prev`
   * is not in this log. Only conflicting entries are removed: a delayed, shorter append must not discard entries that
   * were acknowledged since.
   */
  tryAppend(
    prev: LogPosition,
    entries: readonly Entry[],
  ): { lastNew: number; truncatedFrom: number | undefined } | undefined {
    if (!this.has(prev)) return undefined;
    const lastNew = prev.index + entries.length;
    const fresh = entries.findIndex((entry) => this.termAt(entry.index) !== entry.term);
    if (fresh === -1) return { lastNew, truncatedFrom: undefined };
    const from = must(entries[fresh], "found entry").index;
    assert(from > this.#committed, "a committed entry is never replaced", { from, committed: this.#committed });
    const truncatedFrom = from <= this.lastIndex ? from : undefined;
    if (truncatedFrom !== undefined) this.#truncateFrom(truncatedFrom);
    for (let i = fresh; i < entries.length; i++) this.append(must(entries[i], "entry of the message"));
    return { lastNew, truncatedFrom };
  }

  /** The last position at or before `index` whose term is not above `term`: where two diverged logs may still agree. */
  lastNotAbove(index: number, term: number): LogPosition {
    for (let at = Math.min(index, this.lastIndex); at > this.#snapshot.index; at--) {
      const here = must(this.termAt(at), "term within the log");
      if (here <= term) return { index: at, term: here };
    }
    return this.#snapshot.index <= index ? this.#snapshot : { index, term: 0 };
  }

  commitTo(index: number): boolean {
    if (index <= this.#committed) return false;
    assert(index <= this.lastIndex, "the commit index is within the log", {
      index,
      last: this.lastIndex,
    });
    this.#committed = index;
    return true;
  }

  /** Returns the entries not yet passed to the disk, and marks them as submitted. */
  takeUnsubmitted(): readonly Entry[] {
    if (this.#submitted === this.lastIndex) return [];
    const entries = this.#entries.slice(this.#submitted + 1 - this.firstIndex);
    this.#submitted = this.lastIndex;
    return entries;
  }

  stableTo(index: number): void {
    if (index > this.#stable) this.#stable = Math.min(index, this.#submitted);
  }

  appliedTo(index: number): void {
    assert(
      index >= this.#applied && index <= this.#committed,
      "the applied index increases and does not pass the commit index",
      {
        index,
        applied: this.#applied,
        committed: this.#committed,
      },
    );
    this.#applied = index;
  }

  /** The lowest index after which the applied entries have at most `bytesMax` together. */
  appliedWithin(bytesMax: number): number {
    let index = this.#applied;
    for (let bytes = 0; index >= this.firstIndex; index--) {
      bytes += entryBytes(must(this.#entries[index - this.firstIndex], "entry within the log"));
      if (bytes > bytesMax) break;
    }
    return index;
  }

  /** Discards entries up to `index`, which must be applied. */
  compactTo(index: number): void {
    assert(index <= this.#applied, "only applied entries are compacted", { index, applied: this.#applied });
    if (index <= this.#snapshot.index) return;
    const term = must(this.termAt(index), "compaction point within the log");
    const gone = this.#entries.splice(0, index - this.#snapshot.index);
    for (const entry of gone) this.#bytes -= entryBytes(entry);
    this.#snapshot = { index, term };
    this.#submitted = Math.max(this.#submitted, index);
    this.#stable = Math.max(this.#stable, index);
  }

  /** Restarts the log after an installed snapshot. */
  restore(position: LogPosition): void {
    assert(position.index > this.#committed, "a snapshot is ahead of the commit index", {
      snapshot: position.index,
      committed: this.#committed,
    });
    this.#entries = [];
    this.#bytes = 0;
    this.#snapshot = position;
    this.#committed = position.index;
    this.#applied = position.index;
    this.#submitted = position.index;
    this.#stable = position.index;
  }

  #truncateFrom(index: number): void {
    for (const entry of this.#entries.splice(index - this.firstIndex)) this.#bytes -= entryBytes(entry);
    this.#submitted = Math.min(this.#submitted, index - 1);
    this.#stable = Math.min(this.#stable, index - 1);
  }
}
