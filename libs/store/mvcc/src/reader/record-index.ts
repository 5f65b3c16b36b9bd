// Finds events in a record that has too many to scan. One delete can have a million, and a range at an earlier revision
// looks each of its keys up in that record.
//
// Each operation of a transaction changes its keys in ascending order, so a record consists of a few sorted runs. The
// index notes where each run begins, and some events within it for a binary search. It exists only in memory.
import { firstPassing, must } from "@keelson/base";
import { keySpan } from "../key-value-bytes.ts";
import { eventCountAt, EventCursor, recordHeadBytes } from "../segment.ts";

/** An event's position among those of its record, and its offset from the record's start. */
export interface EventPlace {
  readonly sub: number;
  readonly at: number;
}

/** The events from a place on, up to the position `end`. Their keys ascend. */
export interface Run extends EventPlace {
  readonly end: number;
}

export class RecordIndex {
  readonly #spacing: number;
  /** The noted events, in order. */
  readonly #marks: EventPlace[] = [];
  /** For each run, which of the marks is its first event. */
  readonly #runStarts: number[] = [];
  /** The first event that has not been indexed, and where the key of the one before it lies. */
  #next: EventPlace = { sub: 0, at: recordHeadBytes };
  #lastKey = { start: 0, end: 0 };
  /** The event after the one that was found last. */
  #afterFound: EventPlace = { sub: 0, at: recordHeadBytes };

  /** One event in `spacing` is noted. */
  constructor(spacing: number) {
    this.#spacing = spacing;
  }

  /** The offset behind the last event. */
  get eventsEnd(): number {
    return this.#next.at;
  }

  /** Indexes the events that the record has gained since the last call. An open record grows between two reads. */
  update(record: Uint8Array): this {
    const count = eventCountAt(record, 0);
    if (this.#next.sub === count) return this;
    const cursor = new EventCursor(record, this.#next.at);
    let { start, end } = this.#lastKey;
    for (let { sub } = this.#next; sub < count; sub++) {
      const { at } = cursor;
      const beginsRun = cursor.advance().compareKey(record, start, end) <= 0 || sub === 0;
      if (beginsRun) this.#runStarts.push(this.#marks.length);
      if (beginsRun || sub % this.#spacing === 0) this.#marks.push({ sub, at });
      ({ start, end } = keySpan(record, cursor.kvStart));
    }
    this.#next = { sub: count, at: cursor.at };
    this.#lastKey = { start, end };
    return this;
  }

  /** The last noted event that is not after the position `sub`. */
  placeBefore(sub: number): EventPlace {
    return this.#lastMark(0, this.#marks.length, (mark) => mark.sub <= sub);
  }

  /** The first event on a key. A range at an earlier revision asks for one after the other, which needs no search. */
  find(record: Uint8Array, key: Uint8Array): EventPlace | undefined {
    const cursor = new EventCursor(record);
    const following = { ...this.#afterFound, end: this.#next.sub };
    const mayFollow = this.#runStarts.length === 1 && following.sub < following.end;
    const isFollowing = mayFollow && cursor.advance(following.at).isOn(key);
    for (const run of isFollowing ? [following] : this.runsFrom(record, key)) {
      cursor.at = run.at;
      for (let { sub } = run, order = -1; sub < run.end && order < 0; sub++) {
        const { at } = cursor;
        order = cursor.advance().compareKey(key);
        if (order !== 0) continue;
        this.#afterFound = { sub: sub + 1, at: cursor.at };
        return { sub, at };
      }
    }
    return undefined;
  }

  /** The runs in order, each from shortly before its first key that is not below `key`. */
  runsFrom(record: Uint8Array, key: Uint8Array): Run[] {
    const cursor = new EventCursor(record);
    const isNotAfter = ({ at }: EventPlace): boolean => cursor.advance(at).compareKey(key) <= 0;
    return this.#runStarts.map((first, run) => {
      const afterLast = this.#runStarts[run + 1] ?? this.#marks.length;
      const { sub, at } = this.#lastMark(first, afterLast, isNotAfter);
      return { sub, at, end: (this.#marks[afterLast] ?? this.#next).sub };
    });
  }

  /** Of the marks from `first` to before `afterLast`, the last one that passes, or else the first. */
  #lastMark(first: number, afterLast: number, passes: (mark: EventPlace) => boolean): EventPlace {
    const failing = firstPassing(first + 1, afterLast, (i) => !passes(this.#marks[i] as EventPlace));
    return must(this.#marks[failing - 1], "an indexed record has an event");
  }
}
