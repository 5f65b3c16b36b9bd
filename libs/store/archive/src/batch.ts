// Collects the revisions of one new segment.
import type { ArchivedRevision, RevisionRange } from "./contract.ts";
import { batchBytesMax, batchEventsMax, batchRevisionsMax } from "./limits.ts";

export class Batch implements RevisionRange {
  readonly revisions: ArchivedRevision[] = [];
  readonly after: number;
  #bytes = 0;
  #events = 0;

  constructor(after: number) {
    this.after = after;
  }

  get last(): number {
    return this.revisions.at(-1)?.revision ?? this.after;
  }

  get isFull(): boolean {
    return this.revisions.length >= batchRevisionsMax || this.#events >= batchEventsMax || this.#bytes >= batchBytesMax;
  }

  add(revision: ArchivedRevision): void {
    this.revisions.push(revision);
    this.#events += revision.events.length;
    this.#bytes += revision.cause.length;
    for (const { kv, prevKv } of revision.events)
      this.#bytes += (kv?.key.length ?? 0) + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
  }
}
