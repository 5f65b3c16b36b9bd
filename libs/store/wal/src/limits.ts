// The limits of the WAL format.

/** Size of a segment file; it is filled with zeros before use, so that a write changes no metadata. */
export const walSegmentBytes = 16 << 20;
/** Largest payload of one record. A larger length is treated as corruption and never allocated. */
export const walPayloadBytesMax = 64 << 20;
/** Records written and synced together; their count must fit the header. */
export const walBatchRecordsMax = 0xffff;
/** Bytes after which a batch is closed, unless a single record is larger. */
export const walBatchBytesMax = 8 << 20;
/** What a disk writes atomically. A crash leaves whole sectors old or new. */
export const sectorBytes = 512;
/** A damaged WAL that lacks more entries than this is not mended. Each is fetched by a call of its own. */
export const salvagedEntriesMax = 2_000;
