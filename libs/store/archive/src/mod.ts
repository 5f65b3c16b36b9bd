// The archive of a store's log: the segment format, and a directory of segments that answers for old revisions.
export { Archive, type ArchiveOptions, type Fault } from "./archive.ts";
export { Batch } from "./batch.ts";
export { causeTimeMs, statedTimes } from "./cause-time.ts";
export type {
  ArchivedRevision,
  KeyRange,
  LogRow,
  OpenedRevision,
  RevisionRange,
  SegmentLabel,
  SegmentSummary,
} from "./contract.ts";
export { erasing, type Erasure, isErasedBy } from "./erasure.ts";
export { archiveDirectory, type Horizon } from "./file-names.ts";
export { type ArchiveFilling, fillArchive } from "./fill.ts";
export { thinning, type Thinning } from "./heartbeats.ts";
export { keysWithPrefix, singleKey } from "./key-range.ts";
export { batchBytesMax, batchEventsMax, batchRevisionsMax, readsAtOnceMax } from "./limits.ts";
export type { ArchiveReader, KeyValuePage, LaterState, PastQuery } from "./reader.ts";
export { nextHorizon, nextMerge, type Retention, segmentSpanMs } from "./retention.ts";
export type { DecodedSegment, DecodeOptions, EncodeOptions } from "./segment/codec.ts";
export { decodeSegment, encodeSegment, segmentChunks } from "./segment/codec.ts";
export type { SegmentFile } from "./segment/segment-file.ts";
export { type PlacedEvent, type StreamedRevisions, streamedSegmentChunks } from "./segment/streamed-revisions.ts";
export * from "./deprecated.ts";
