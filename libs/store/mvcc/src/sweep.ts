// Physical compaction. No read needs events below the compacted revision (the value at R is the previous value of the
// first event after R). So the sweep deletes the oldest segments with their history and tombstone rows, in bounded
// steps. A segment is deleted only when all of it is compacted. A value is deleted as soon as the event that
// replaced it is compacted, because one small segment may refer to hundreds of them.
import { lastOf, recordsBetween } from "./segment.ts";
import type { Steps } from "./steps.ts";
import type { StoreParts } from "./store-parts.ts";
import { StoredRevision } from "./reader/stored-revision.ts";

export interface SweepProgress {
  /** Revisions from here on must stay. It may change between two steps. */
  end(): number;
  /** Reports that the revisions below this one can no longer be read. */
  reached(revision: number): void;
}

/**
 * Deletes what lies below the end, and yields after each event. A segment's revisions are given up before its first row
 * is deleted, because a large one takes many steps. The sweep always begins at the oldest segment, so it also finishes
 * one that a restart interrupted.
 */
export function* sweepSteps({ log, history }: StoreParts, progress: SweepProgress): Steps {
  for (let segment = log.segmentFrom(0); segment !== undefined; segment = log.segmentFrom(lastOf(segment) + 1)) {
    if (segment.first >= progress.end()) break;
    const to = Math.min(progress.end(), lastOf(segment) + 1);
    progress.reached(to);
    const staysInPart = lastOf(segment) >= to;
    for (const record of recordsBetween(segment, segment.first, to - 1)) {
      const stored = new StoredRevision(record, log);
      for (const { deleted, key, kv, previous } of stored.events()) {
        if (previous !== undefined) log.values.delete(previous);
        if (!staysInPart) {
          if (deleted) history.removeDeletion(key, stored.revision);
          else history.remove(kv, segment.first);
        }
        yield;
      }
    }
    if (staysInPart) return;
    log.remove(segment);
  }
  progress.reached(progress.end());
}
