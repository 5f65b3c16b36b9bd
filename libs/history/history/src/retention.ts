// How far back the history reaches, from the store's account of its archive and from the index.
import type { storepb } from "@keelson/wire";
import type { RecordingStatus } from "./recording/status.ts";
import type { RevisionIndex } from "./revision-index.ts";

export type Retention = {
  /** The oldest kept change. Its time is absent if none has one. */
  readonly oldest: { readonly revision: number; readonly atMs?: number | undefined };
  /** Of the member that answered; absent if it keeps no archive. A limit of 0 is none. */
  readonly archive?: {
    readonly bytes: number;
    readonly bytesMax: number;
    readonly retentionMs: number;
    readonly secretRetentionMs: number;
  };
  /** The history is shorter than its retention, for lack of disk space or of memory. */
  readonly isCutShort: boolean;
  readonly warnings: readonly string[];
  /** Set if the history is a recording of another cluster. */
  readonly recording?: RecordingStatus;
};

const cutBySize = "the history is shorter than --history asks for, because it has filled --history-size: raise that";
const cutByMemory =
  "the history commands reach less far back than the store, because the API server's index is full: " +
  "raise --history-size, or that server's --history-index-bytes";

/** `status` is undefined if the store lacks that call, as etcd does. */
export function retentionOf(status: storepb.HistoryStatusResponse | undefined, index: RevisionIndex): Retention {
  const isCutBySize = status?.isCutBySize === true;
  const oldest =
    status === undefined || index.compacted > status.archivedFrom
      ? { revision: index.compacted + 1, atMs: index.oldestTimeMs }
      : { revision: status.archivedFrom + 1, atMs: status.oldestTimeMs || index.oldestTimeMs };
  return {
    oldest,
    ...(status?.hasArchive === true && { archive: archiveOf(status) }),
    isCutShort: isCutBySize || index.isFull,
    warnings: [
      ...(isCutBySize ? [cutBySize] : []),
      ...(index.isFull ? [cutByMemory] : []),
      ...(status?.warnings ?? []),
    ],
  };
}

function archiveOf(status: storepb.HistoryStatusResponse): NonNullable<Retention["archive"]> {
  const { bytes, bytesMax, retentionMs, secretRetentionMs } = status;
  return { bytes, bytesMax, retentionMs, secretRetentionMs };
}
