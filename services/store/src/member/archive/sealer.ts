// Writes applied revisions into new segments. A compaction makes revisions unreadable for the etcd API at once, but the
// sweep leaves them in the database until they are archived, so no compaction and no crash loses any.
import {
  Batch,
  batchRevisionsMax,
  largeSegmentChunks,
  segmentChunks,
  segmentSpanMs,
  type RevisionRange,
} from "@keelson/archive";
import { AppError, must } from "@keelson/base";
import { type StoredRevision, versionOf } from "@keelson/mvcc";
import type { FlushTime } from "@keelson/ports";
import { eventOf, eventsOf } from "../revision-events.ts";
import { sealDelayMsMax, stepBytesMax, stepRevisionsMax } from "./limits.ts";
import type { ArchiveParts } from "./parts.ts";
import type { RevisionTimes } from "./revision-times.ts";

export class Sealer {
  readonly #parts: ArchiveParts;
  readonly #times: RevisionTimes;
  readonly #delayMs: number;
  /** The database has this revision on disk. */
  #durable = 0;
  /** Since when revisions have been waiting. */
  #waitingSinceMs: number | undefined;

  constructor(parts: ArchiveParts, times: RevisionTimes) {
    this.#parts = parts;
    this.#times = times;
    this.#delayMs = Math.min(sealDelayMsMax, segmentSpanMs(parts.settings));
  }

  /** The first revisions that the database has and the archive lacks. */
  get pending(): RevisionRange | undefined {
    const { archive, state } = this.#parts;
    return archive.holes({ after: state.retainedRevision, last: state.revision }).find(({ last }) => last > 1);
  }

  /** Writes one segment if one is due. False if none was. */
  async sealDue(flushTime: FlushTime): Promise<boolean> {
    const { state, clock } = this.#parts;
    const { pending } = this;
    if (pending === undefined) {
      this.#waitingSinceMs = undefined;
      return false;
    }
    this.#waitingSinceMs ??= clock.monoMs();
    const isLate = clock.monoMs() - this.#waitingSinceMs >= this.#delayMs;
    const isLarge = pending.last - pending.after >= batchRevisionsMax;
    if (!isLate && !isLarge && pending.after >= state.compactedRevision) return false;
    await this.#seal(pending, flushTime);
    if ((this.pending?.after ?? Infinity) >= pending.last) this.#waitingSinceMs = undefined;
    return true;
  }

  async #seal(pending: RevisionRange, flushTime: FlushTime): Promise<void> {
    const { archive, state, clusterId, compression } = this.#parts;
    // Revision 1 is the empty store. Other revisions that the log skips are the jump of a restore.
    const first = state.openRevisionFrom(pending.after + 1);
    const firstMade = first?.revision ?? Infinity;
    const isJump = firstMade > Math.max(pending.after, 1) + 1;
    if (!isJump && first?.isLarge === true) return this.#sealLarge(first, pending.after, flushTime);
    const revisions = isJump ? [] : (await this.#read({ after: firstMade - 1, last: pending.last })).revisions;
    const last = revisions.at(-1)?.revision ?? Math.min(firstMade - 1, pending.last);
    await this.#makeDurable(last, flushTime);
    await archive.add(segmentChunks(revisions, { clusterId, after: pending.after, last, compression }));
  }

  /** A large revision gets a segment of its own, and is read from the database while that is written. */
  async #sealLarge(stored: StoredRevision, after: number, flushTime: FlushTime): Promise<void> {
    const { archive, state, clusterId, compression } = this.#parts;
    const { revision, eventCount } = stored;
    const pinned = state.pinRetained(revision);
    const keys = stored.events().map(({ key, kv }) => ({ key, version: versionOf(kv) }));
    const eventsByKey = stored.eventsByKey().map((event) => {
      if (pinned.isReplaced) throw new AppError("state.replaced", "the state was replaced while it was read");
      return { ...eventOf(stored.decode(event)), sub: event.sub };
    });
    try {
      const head = { revision, cause: stored.readTrailer().cause, events: [] };
      const stamped = must(this.#times.stamp([head], this.#lastTimeMs(after))[0], "a revision gets a time");
      await this.#makeDurable(revision, flushTime);
      const label = { clusterId, after, last: revision, compression };
      await archive.add(largeSegmentChunks({ ...stamped, eventCount, keys, eventsByKey }, label));
    } finally {
      pinned.release();
    }
  }

  /** After a crash the archive must not be ahead of the database, whose log may then continue differently. */
  async #makeDurable(last: number, flushTime: FlushTime): Promise<void> {
    const { state } = this.#parts;
    if (last <= this.#durable) return;
    const { revision } = state;
    await state.flush(flushTime);
    this.#durable = revision;
  }

  /** The time of the last archived revision up to `revision`; 0 if there is none. */
  #lastTimeMs(revision: number): number {
    const { segments } = this.#parts.archive;
    return (
      segments.findLast(({ summary }) => summary.last <= revision && summary.revisions > 0)?.summary.lastTimeMs ?? 0
    );
  }

  /** At least the first revision of the range, which is not large, and none from a large one on. */
  async #read({ after, last }: RevisionRange): Promise<Batch> {
    const { state, pause } = this.#parts;
    const batch = new Batch(after);
    const earlierMs = this.#lastTimeMs(after);
    // A snapshot may replace the database between two steps.
    while (!batch.isFull && batch.last < last && batch.last >= state.retainedRevision) {
      if (state.openRevisionFrom(batch.last + 1)?.isLarge === true) break;
      const records = state
        .scanRevisions(batch.last + 1, Math.min(stepRevisionsMax, last - batch.last), stepBytesMax)
        .filter(({ revision }, i) => revision === batch.last + 1 + i)
        .map((record) => ({ revision: record.revision, cause: record.cause, events: eventsOf(record) }));
      if (records.length === 0) break;
      const earliestMs = batch.revisions.at(-1)?.timeMs ?? earlierMs;
      for (const revision of this.#times.stamp(records, earliestMs)) batch.add(revision);
      await pause();
    }
    return batch;
  }
}
