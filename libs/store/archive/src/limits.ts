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
export const stepValueBytes = 1024 * 1024;
