// Writes applied revisions into new segments. A compaction makes revisions unreadable for the etcd API at once, but the
// sweep leaves them in the database until they are archived, so no compaction and no crash loses any.
import {
  batchBytesMax,
  type EncodeOptions,
  type RevisionRange,
  segmentChunks,
  segmentSizeMax,
  segmentSpanMs,
  streamedSegmentChunks,
} from "@keelson/archive";
import { AppError, assert } from "@keelson/base";
import { heldChunks } from "@keelson/etcd";
import { openBatch, type StoredRevision } from "@keelson/mvcc";
import type { FlushTime } from "@keelson/ports";
import { diskMarginBytes } from "../disk-alarm.ts";
import { sealCheckBytes, sealDelayMsMax, sealFreeShareMax, sealMarginShare, sealRevisionsMax } from "./limits.ts";
import type { ArchiveParts } from "./parts.ts";
import type { RevisionTimes } from "./revision-times.ts";
import { SealSchedule, type Turn } from "./seal-schedule.ts";

type SealerParts = Omit<ArchiveParts, "scope" | "pause" | "requireRoom">;

export class Sealer {
  readonly #parts: SealerParts;
  readonly #times: RevisionTimes;
  readonly #schedule: SealSchedule;
  /** The database has this revision on disk. */
  #durable = 0;

  constructor(parts: SealerParts, times: RevisionTimes) {
    this.#parts = parts;
    this.#times = times;
    this.#schedule = new SealSchedule(Math.min(sealDelayMsMax, segmentSpanMs(parts.settings)));
  }

  /** The first revisions that the database has and the archive lacks. */
  get pending(): RevisionRange | undefined {
    const { archive, state } = this.#parts;
    return archive.holes({ after: state.retainedRevision, last: state.revision }).find(({ last }) => last > 1);
  }

  /** Writes one segment if one is due. False if none was. */
  async sealDue(flushTime: FlushTime, turn: Turn): Promise<boolean> {
    const { state, clock } = this.#parts;
    const { pending } = this;
    const isDue = this.#schedule.isDue({
      pending,
      compactedRevision: state.compactedRevision,
      nowMs: clock.monoMs(),
      turn,
    });
    if (!isDue || pending === undefined) return false;
    await this.#seal(pending, flushTime);
    if ((this.pending?.after ?? Infinity) >= pending.last) this.#schedule.caughtUp();
    return true;
  }

  /** Writes all pending revisions, due or not. Nothing may be applied meanwhile. */
  async sealAll(): Promise<void> {
    for (let pending = this.pending; pending !== undefined; pending = this.pending) {
      await this.#seal(pending, "now");
      assert(this.pending?.after !== pending.after, "a segment was written", { after: pending.after });
    }
  }

  async #seal(pending: RevisionRange, flushTime: FlushTime): Promise<void> {
    const { archive, state, clusterId, compression } = this.#parts;
    // Revision 1 is the empty store. Other revisions that the log skips are the jump of a restore.
    const first = state.openRevisionFrom(pending.after + 1);
    const firstMade = first?.revision ?? Infinity;
    if (first === undefined || firstMade > Math.max(pending.after, 1) + 1) {
      const last = Math.min(firstMade - 1, pending.last);
      await this.#makeDurable(last, flushTime);
      await archive.add(segmentChunks([], { clusterId, after: pending.after, last, compression }));
      return;
    }
    const last = Math.min(pending.last, firstMade - 1 + sealRevisionsMax);
    const label = { clusterId, after: pending.after, last, compression };
    const pinned = state.pinRetained(firstMade);
    try {
      await this.#makeDurable(last, flushTime);
      if (pinned.isReplaced) return;
      await archive.add(this.#whileRoom(heldChunks(pinned, this.#chunks(first, label))));
    } catch (error) {
      if (!pinned.isReplaced) throw error; // otherwise the next attempt finds what the snapshot has left to seal
    } finally {
      pinned.release();
    }
  }

  /** The compaction that is to relieve a full disk makes segments due. They must leave the sweep room for its commits. */
  *#whileRoom(chunks: Iterable<Uint8Array>): Generator<Uint8Array, void> {
    let uncheckedBytes = sealCheckBytes;
    for (const chunk of chunks) {
      uncheckedBytes += chunk.length;
      if (uncheckedBytes >= sealCheckBytes) {
        uncheckedBytes = 0;
        const space = this.#parts.diskSpace();
        if (space !== undefined && space.freeBytes - chunk.length < sealMarginShare * diskMarginBytes(space))
          throw new AppError("disk.full", "the disk has no room for another segment");
      }
      yield chunk;
    }
  }

  *#chunks(first: StoredRevision, label: EncodeOptions): Generator<Uint8Array, void> {
    const open = (revision: number): StoredRevision | undefined => this.#parts.state.openRevision(revision);
    const roomBytes = sealFreeShareMax * (this.#parts.diskSpace()?.freeBytes ?? Infinity);
    const bytesMax = Math.max(batchBytesMax, Math.min(segmentSizeMax(this.#parts.settings), roomBytes));
    const batch = openBatch(first, { open, last: label.last, bytesMax });
    const rows = this.#times.stampInSteps(batch.revisions(), this.#lastTimeMs(label.after));
    try {
      yield* streamedSegmentChunks({ rows: () => rows, eventsByKey: () => batch.eventsByKey() }, label);
    } catch (error) {
      void this.#parts.valueRepairs?.claim(error); // the next attempt finds it repaired
      throw error;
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
}
