// Limits of cluster logs.

/** A longer line is split. */
export const lineBytesMax = 256 * 1024;
/** A chunk ends with the line that takes it to this many characters. */
export const chunkLengthTarget = 64 * 1024;
/** The API server rejects a longer chunk. */
export const chunkLengthMax = 512 * 1024;
/** A longer token of a subject is cut, and ends with a checksum. Every valid name fits. NATS takes 4,096 bytes in all. */
export const subjectTokenLengthMax = 720;
/** Rate limit windows that are remembered per pod: its containers' backlogs are not read in step. */
export const rateWindowsMax = 360;
/** A query that selects more runs of containers is rejected. */
export const runsMax = 5_000;
/** A query that has to merge more text than this at one time fails. */
export const mergedLengthMax = 64 * 1024 * 1024;
export const tailLinesMax = 10_000;
/** Chunks that a backward cursor holds. */
export const backwardChunksMax = 8;
/** Requests that one query has in flight while it finds its runs. */
export const lookupsAtOnceMax = 16;
export const patternLengthMax = 1_000;
