// Bounds of the archive format and of requests to S3.

/** Plaintext in one authenticated chunk. Part of format version 1. */
export const chunkBytes = 64 * 1024;
/** log2 of scrypt's N, with r = 8 and p = 1. The usual cost takes 128 MiB; a file cannot demand more than 512 MiB. */
export const scryptCost = { min: 10, usual: 17, max: 19 } as const;
export const manifestBytesMax = 16 * 1024 * 1024;
export const passphraseBytesMax = 4096;

/** One part is in memory at a time. With S3's 10,000 parts, a backup can have 78 GiB. */
export const s3PartBytes = 8 * 1024 * 1024;
export const s3PartsMax = 10_000;
export const s3AttemptsMax = 4;
/** Doubles with each attempt. */
export const s3RetryDelayMs = 250;
/** A connection that carries nothing for this long is given up. */
export const s3IdleMs = 30_000;
/** Of a response that is not an object. */
export const s3DocumentBytesMax = 8 * 1024 * 1024;
export const s3ListPagesMax = 1000;
