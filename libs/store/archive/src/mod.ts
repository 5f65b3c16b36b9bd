// The archive of a store's log: the segment format, and a directory of segments that answers for old revisions.
export { Archive, type ArchiveOptions } from "./archive.ts";
export { statedTimes } from "./cause-time.ts";
export type { ArchivedRevision, KeyRange, LogRow, OpenedRevision, RevisionRange } from "./contract.ts";
export { erasing, type Erasure, isErasedBy } from "./erasure.ts";
export { archiveDirectory } from "./file-names.ts";
export { fillArchive } from "./fill.ts";
export { thinning } from "./heartbeats.ts";
export { keysWithPrefix, singleKey } from "./key-range.ts";
export { batchBytesMax, readsAtOnceMax } from "./limits.ts";
export type { KeyValuePage, PastQuery } from "./reader.ts";
export { nextHorizon, nextMerge, type Retention, segmentSizeMax, segmentSpanMs } from "./retention.ts";
export type { EncodeOptions } from "./segment/codec.ts";
export { decodeSegment, encodeSegment, segmentChunks } from "./segment/codec.ts";
export type { SegmentFile } from "./segment/segment-file.ts";
export { streamedSegmentChunks } from "./segment/streamed-revisions.ts";
export { relabelArchive } from "./relabel.ts";
