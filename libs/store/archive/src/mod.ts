// The archive of a store's log: the segment format, and a directory of segments that answers for old revisions.
export type { ArchivedRevision, KeyRange, LogRow, RevisionRange, SegmentLabel, SegmentSummary } from "./contract.ts";
export type { DecodedSegment, DecodeOptions, EncodeOptions } from "./segment/codec.ts";
export { decodeSegment, encodeSegment, readSummary, segmentChunks } from "./segment/codec.ts";
