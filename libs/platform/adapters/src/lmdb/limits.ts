// Bounds of the lmdb storage and what happens at them.

/** Longest key lmdb is given; the port promises it. */
export const keyBytesMax = 1900;

/**
 * How long changes collect in memory before a commit. Each random key dirties a page per commit, so few large commits
 * cost less than many small ones. Changes lost in a crash are replayed from the Raft log.
 */
export const commitDelayMs = 3_000;
/** Each delay is shortened by a random time below this, so that the members of a store do not commit at the same moment. */
export const commitJitterMs = 300;

/** Rows that trigger an immediate commit. Each may dirty a page, which lmdb holds in memory until the commit ends. */
export const commitRowsMax = 10_000;
/** Changes, counting repeated ones to a row, that trigger a commit; this bounds the replay after a restart. */
export const commitChangesMax = 30_000;
/** After a burst of this many changes, a short pause triggers a commit, so that a restart has less to replay. */
export const burstChangesMin = 1_000;
export const calmMs = 200;
/** Bytes of changes that trigger a commit. Under load, a member holds about four times this, garbage included. */
export const commitBytesMax = 8 * 1024 * 1024;

/** Uncommitted bytes at which the storage fails, because the disk cannot keep up. */
export const backlogBytesMax = 512 * 1024 * 1024;

/** Uncommitted rows or bytes at which work that can wait should: a commit's rows are handed to lmdb in one turn. */
export const highPressureRows = 2 * commitRowsMax;
export const highPressureBytes = 2 * commitBytesMax;
/** Uncommitted bytes at which every writer should wait. A defragmentation has been abandoned by then. */
export const criticalPressureBytes = 320 * 1024 * 1024;

/** A snapshot of the tables expires when the database has grown by this much since it was taken. */
export const snapshotGrowthBytesMax = 256 * 1024 * 1024;

/** Named tables in one environment. */
export const tablesMax = 96;

/** Address space first reserved for the map; it grows when needed. */
export const mapBytesInitial = 4 * 1024 * 1024 * 1024;

/** How long to wait for lmdb to report the cause of a failed commit. */
export const reasonLimitMs = 100;

/** Trailing pages that a database may count but never have written, because they were freed first. */
export const unwrittenPagesMax = 64;

/** A meta record that describes a database so much larger than its file, or has so high a transaction ID, is damaged. */
export const unsyncedBytesMax = 64 * 1024 ** 3;
export const transactionsMax = 2 ** 48;
/** lmdb's cursors reach no deeper. */
export const treeDepthMax = 32;

/** The checked pages that are kept in memory. Reading another takes a system call and a CRC. */
export const pageCacheBytes = 8 * 1024 * 1024;
/** One step of a scrub, between which the event loop runs. */
export const scrubbedPagesPerStep = 256;
/** One step of the work before and after a commit, and the bounds of a slice of such steps (in-steps.ts). */
export const checkedPagesPerStep = 16;
export const summedRowsPerStep = 256;
export const sliceMsMin = 0.5;
export const sliceMsMax = 50;
/** Before the first check, the file is read in order, in pieces of this size. */
export const readAheadBytes = 1024 * 1024;

/** Uncommitted bytes at which a defragmentation is abandoned, so that commits resume long before the storage fails. */
export const defragmentBacklogBytesMax = 256 * 1024 * 1024;
/** The same for rows, which the commit after it hands to lmdb in one turn. */
export const defragmentBacklogRowsMax = 200_000;
/** One step of a defragmentation, between which the event loop runs. */
export const copyRowsMax = 2_000;
export const copyBytesMax = 2 * 1024 * 1024;

/** A commit needs this much free disk space beyond its own estimate, and is tried again after this delay without it. */
export const commitSpareBytes = 1024 * 1024;
export const diskFullRetryMs = 500;
/** A smaller file is extended with zeros, so that a member with little data need not load the addon for fallocate. */
export const fallocateBytesMin = 8 * 1024 * 1024;
/**
 * The file's reserve is written from a buffer of this size, many times in one call. Each call takes a turn of the event
 * loop, so with small ones a busy member would take in changes faster than it makes room for them.
 */
export const reservePieceBytes = 256 * 1024;
export const reserveWriteBytesMax = 128 * 1024 * 1024;
/** The reserve is made larger than needed by this factor, for the changes that collect while it is written. */
export const reserveFactor = 1.25;
/** The pages that a changed row may add to the file besides its own bytes: a copy of its page and of a branch page. */
export const pagesPerRow = 2;
/** A smaller value may take twice its bytes, in half-filled pages. A larger one wastes only a part of its last page. */
export const denseValueBytesMin = 1024 * 1024;
/**
 * A commit begins when it may need the first share of the disk's room, and writers wait at the second. So the changes that
 * collect during one commit still fit after it.
 */
export const commitRoomShare = 0.25;
export const criticalRoomShare = 0.5;

/** Bytes of new files that trigger a commit. They are written before it, so this only bounds the replay after a restart. */
export const commitFileBytesMax = 64 * 1024 * 1024;

/** The buffers that are kept for files which wait to be written. */
export const fileBufferBytes = 4 * 1024 * 1024;
export const fileBuffersMax = 2;
/** More are kept while the disk is behind. */
export const busyFileBuffersMax = 6;

/** Beyond this many mapped files the oldest mapping ends. Linux allows a process 65,530 by default. */
export const mappedFilesMax = 30_000;

/** While there are writes, the room on the disk is measured at this interval. */
export const roomCacheMs = 100;
