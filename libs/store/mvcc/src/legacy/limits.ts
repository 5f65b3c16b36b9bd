// The limits of data formats 1 to 3.

/**
 * Once a record has the bytes of this many steps, its deletions store their previous values apart, from the second
 * limit's length on. A record is one row, so this keeps it in proportion to its keys.
 */
export const inlineRecordSteps = 4;
export const movedValueBytesMin = 48;

/** Segments indexed per step when converting to a full history index. */
export const reindexStepSegments = 1_000;

/** A value of at least this size is stored apart. Smaller ones stay in the current table, where ranges read them faster. */
export const separateValueBytesMin = 1024;

/**
 * lmdb's page, the header of a run of pages, and about the largest row that shares a page with others. They are part of
 * the table format, because the sweep derives a value's rows from them.
 */
export const pageBytes = 4096;
export const pageHeadBytes = 24;
export const leafRowBytesMax = 2000;

/** A segment's row fills a whole number of pages. */
export const rowSegmentBytes = 8 * pageBytes - pageHeadBytes;
