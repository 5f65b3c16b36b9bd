// Writes history into the archive of a member that is not running, as a restore does.
import { assert } from "@keelson/base";
import type { Compression, Disk } from "@keelson/ports";
import { Archive } from "./archive.ts";
import { Batch } from "./batch.ts";
import type { ArchivedRevision, RevisionRange } from "./contract.ts";
import { mergedSegmentsMax, segmentSpanMsMax } from "./limits.ts";
import { nextMerge } from "./retention.ts";
import { segmentChunks } from "./segment/codec.ts";

export interface ArchiveFilling {
  /** The member's archive directory. It has no segment after the revision `after`. */
  readonly directory: string;
  /** The cluster that the member belongs to from now on. */
  readonly clusterId: bigint;
  /** The revision of the state before the first change. */
  readonly after: number;
  /** Ascending. Revisions that are skipped are recorded as a jump in which nothing changed, unless `isThinned`. */
  readonly revisions: AsyncIterable<readonly ArchivedRevision[]> | Iterable<readonly ArchivedRevision[]>;
  /** The revision at which the member's database begins. It has the state of the last revision. */
  readonly resumesAt?: number | undefined;
  /** The revisions that are skipped were heartbeats. */
  readonly isThinned?: boolean | undefined;
}

const unlimited = { retentionMs: Infinity, bytesMax: Infinity };

/** The member applies its retention, erasures and the expiry of secrets to this history once it runs. */
export async function fillArchive(
  world: { readonly disk: Disk; readonly compression: Compression },
  filling: ArchiveFilling,
): Promise<void> {
  const { directory, clusterId, resumesAt = 0, isThinned = false } = filling;
  const archive = new Archive({ ...world, directory, clusterId });
  const merge = async (): Promise<void> => {
    for (let next = nextMerge(archive.segments, unlimited); next.length > 0;) {
      await archive.merge(next);
      next = nextMerge(archive.segments, unlimited);
    }
  };
  let written = 0;
  const write = async (revisions: readonly ArchivedRevision[], { after, last }: RevisionRange): Promise<void> => {
    if (after >= last) return;
    const label = { clusterId, after, last, isThinned: isThinned && revisions.length > 0 };
    assert(await archive.add(segmentChunks(revisions, { ...world, ...label })), "the range is free", { after, last });
    if (++written % mergedSegmentsMax === 0) await merge();
  };
  try {
    await archive.open(Infinity);
    let batch = new Batch(filling.after);
    for await (const revisions of filling.revisions) {
      for (const revision of revisions) {
        const after = isThinned ? batch.last : revision.revision - 1;
        const spanMs = revision.timeMs - (batch.revisions[0] ?? revision).timeMs;
        if (batch.isFull || after > batch.last || spanMs > segmentSpanMsMax) {
          await write(batch.revisions, batch);
          await write([], { after: batch.last, last: after });
          batch = new Batch(after);
        }
        batch.add(revision);
      }
    }
    await write(batch.revisions, batch);
    await write([], { after: batch.last, last: resumesAt });
    await merge();
  } finally {
    await archive.close();
  }
}
