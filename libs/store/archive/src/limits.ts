// The sizes of a segment's parts, and the limits of the work on an archive.

/** A block is closed at this uncompressed size or number of rows. A read decompresses whole blocks. */
export const logBlockBytes = 64 * 1024;
export const keyBlockBytes = 128 * 1024;
export const blockRowsMax = 512;

/** No block is larger once decompressed. It bounds what a wrong length can allocate. */
export const blockBytesMax = 1024 * 1024 * 1024;

/** Versions in one chain of differences. Reading the last one applies all of them. */
export const chainVersionsMax = 64;
/** A chain ends earlier once its values have this size in total, but not before it has `chainVersionsMin`. */
export const chainValueBytes = 16 * 1024 * 1024;
export const chainVersionsMin = 16;
/** A chain of values that do not resemble each other, such as ciphertext, ends at this size or four values. */
export const chainStoredBytes = 512 * 1024;

/** Bytes of values that a writer compares before it lets other work run. */
export const stepValueBytes = 512 * 1024;

/** Decoded blocks that an archive keeps in memory, and what one decoded row counts as. */
export const cachedBytesMax = 16 * 1024 * 1024;
export const cachedRowBytes = 256;

/** Blocks that one request reads side by side. On a busy machine, waiting for a read takes longer than decoding it. */
export const readsAtOnceMax = 8;

/** The revisions of one new segment. It has at least one. */
export const batchRevisionsMax = 4_096;
/** Its events are sorted in one step, and take much more memory than their bytes if they are small. */
export const batchEventsMax = 8_192;
export const batchBytesMax = 16 * 1024 * 1024;

/** Segments are merged up to this time span and size, and up to this share of the retention period and size limit. */
export const segmentSpanMsMax = 24 * 3_600_000;
export const segmentBytesMax = 128 * 1024 * 1024;
export const segmentsPerRetention = 7;
export const segmentsPerSizeLimit = 16;
/** A smaller segment is merged with whatever follows it, because rewriting it costs little. */
export const smallSegmentBytes = 256 * 1024;
/** The factor by which a merge lets any other segment grow. A larger one rewrites less, and leaves more to search. */
export const mergeGrowthMin = 4;
/** A store counts as busy if its newest segment has this many revisions, made at this rate. */
export const busyStore = { revisionsMin: 1_000, perSecond: 100 } as const;
/**
 * A segment of this size, in all and for each revision, within this time, has values that neither compress nor resemble their
 * previous versions. A merge would save little, so it is left alone, unless more than `filesMax` fit the size limit.
 */
export const incompressible = {
  bytesMin: 0.75 * batchBytesMax,
  revisionBytesMin: 512,
  spanMsMax: 60_000,
  filesMax: 1_024,
} as const;
/** Segments in one merge. One block of each is in memory. */
export const mergedSegmentsMax = 16;

/** A heartbeat after a longer pause is kept, and so is the one before the pause. */
export const heartbeatPauseMs = 30_000;
/** Of a key's heartbeats, those whose version is a multiple of this are kept. */
export const heartbeatsPerKept = 256;

/** A segment is written to its file in pieces of this size. */
export const writePieceBytes = 512 * 1024;
