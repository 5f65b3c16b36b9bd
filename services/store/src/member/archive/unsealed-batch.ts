// The revisions of one new segment, read from the database as the segment's writer asks for them. Only their records and
// keys are held; values are decoded one event at a time.
import {
  batchBytesMax,
  batchEventsMax,
  type LogRow,
  type PlacedEvent,
  type RevisionRange,
  type StreamedRevisions,
} from "@keelson/archive";
import { byteString, must } from "@keelson/base";
import { type StoredRevision, versionOf, wholeBytesOf } from "@keelson/mvcc";
import { eventOf } from "../revision-events.ts";
import { stepRevisionsMax } from "./limits.ts";
import type { RevisionTimes } from "./revision-times.ts";

export interface BatchSource {
  /** Undefined if the log lacks it. */
  readonly open: (revision: number) => StoredRevision | undefined;
  readonly times: RevisionTimes;
  /** No revision gets an earlier time. */
  readonly earliestMs: number;
}

type Place = { readonly key: string; readonly stored: StoredRevision; readonly sub: number };

/** It has the first revision of its range, which must not be large, and ends before a large one, a gap or a limit. */
export class UnsealedBatch implements StreamedRevisions {
  readonly #source: BatchSource;
  readonly #last: number;
  readonly #places: Place[] = [];
  #next: number;
  #bytes = 0;

  constructor({ after, last }: RevisionRange, source: BatchSource) {
    this.#source = source;
    this.#next = after + 1;
    this.#last = last;
  }

  *rows(): Generator<LogRow, void> {
    let { earliestMs } = this.#source;
    for (let step = this.#readStep(); step.length > 0; step = this.#readStep()) {
      for (const row of this.#source.times.stamp(step, earliestMs)) {
        earliestMs = row.timeMs;
        yield row;
      }
    }
  }

  *eventsByKey(): Generator<PlacedEvent, void> {
    for (const { stored, sub } of this.#places.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)))) {
      const [logged] = stored.events(sub);
      const event = eventOf(stored.decode(must(logged, "the revision has the event")));
      yield { event, revision: stored.revision, sub, isAlone: stored.eventCount === 1 };
    }
  }

  #readStep(): Omit<LogRow, "timeMs">[] {
    const rows: Omit<LogRow, "timeMs">[] = [];
    for (; rows.length < stepRevisionsMax && this.#next <= this.#last && !this.#isFull; this.#next++) {
      const stored = this.#source.open(this.#next);
      if (stored === undefined || stored.isLarge) break;
      const keys: LogRow["keys"][number][] = [];
      for (const event of stored.events()) {
        keys.push({ key: event.key, version: versionOf(event.kv) });
        this.#places.push({ key: byteString(event.key), stored, sub: event.sub });
        this.#bytes += wholeBytesOf(event);
      }
      const { cause } = stored.readTrailer();
      this.#bytes += cause.length;
      rows.push({ revision: this.#next, cause, keys });
    }
    return rows;
  }

  get #isFull(): boolean {
    return this.#places.length >= batchEventsMax || this.#bytes >= batchBytesMax;
  }
}
