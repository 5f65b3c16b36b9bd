// The limits of the MVCC store.
import type { StepSize } from "./steps.ts";

/** What one step of a large request reads or writes. That takes a few milliseconds. */
export const defaultStepSize: StepSize = { rows: 1_000, bytes: 1024 * 1024 };

/** The cost of other work, relative to a row: a key's past value, an event that a count passes over, a comparison. */
export const historyLookupRows = 4;
export const countedEventsPerRow = 50;
export const comparisonsPerRow = 64;
/** Likewise, an entry that is copied to another file of the log. */
export const copiedEntriesPerRow = 4;

/** A count at a past revision passes over this many events for each key of its range, before it scans the range instead. */
export const countedEventsPerKey = 10;

/** A revision of several events counts as large once its decoded size exceeds the bytes of this many steps. */
export const largeRevisionSteps = 4;

/** The index of a large record notes this many of the events that make up a step. */
export const indexMarksPerStep = 32;

/** How many very large segments stay cached, their bytes, and the commits after which an unread one is evicted. */
export const largeSegmentsMax = 4;
export const largeSegmentBytesMax = 192 * 1024 * 1024;
export const largeSegmentIdleCommitsMax = 40;

/** The events that are read to measure the values which a revision replaced. */
export const replacedSampleEvents = 10_000;

/** The longest key; the caller rejects longer ones. etcd has no key limit other than the request size. */
export const keyBytesMax = 64 * 1024;

/** The longest history row key: a key of all zeros, each escaped with a second byte, plus the suffix. */
export const rowKeyBytesMax = 2 * keyBytesMax + 10;

/**
 * A key of at least this many bytes is stored in segments of this size, because table keys are limited to 1,900 bytes.
 */
export const keySegmentBytes = 1800;

/** Keys per counted block: a count reads at most this many keys at each end of the range. A fuller block is split. */
export const countBlockKeysMax = 512;

/**
 * The history index has a row for one in this many versions of a key, which bounds the events that a historical
 * read walks. This is part of the table format, because the sweep derives the rows from it.
 */
export const versionsPerHistoryRow = 16;

/** Bytes of values that one step of an erasure frees. */
export const eraseStepBytes = 256 * 1024;

/** Rows of an old format that are read at once. Each can have a whole value. */
export const oldTablePageRows = 32;

/** A run of plain records in a dump ends with the one that reaches this size. */
export const plainRunBytes = 32 * 1024;

/** The size of the slabs that segments are written into. */
export const segmentSlabBytes = 256 * 1024;

/** Bytes of stored segments that stay cached, so that up-to-date watchers read from memory. */
export const cachedSegmentBytesMax = 2 * 1024 * 1024;

/** Fixed cost added to each key and value when live bytes are counted. */
export const liveBytesPerKey = 64;

/** About what a decoded event takes in memory, beside its key-values. */
export const decodedEventBytes = 200;

/** A segment is closed before it reaches this size. A revision is never split, so it can be larger. */
export const loggedSegmentBytes = 8 * 1024;

/** A file of the log is closed before it exceeds either of these. A larger value gets a file of its own. */
export const logFileBytes = 4 * 1024 * 1024;
export const logFileEntriesMax = 30_000;

/** A large record is stored in entries of at most this size. */
export const logPieceBytesMax = 1024 * 1024;

/** When the files of the log are rewritten (log/reclaim-plan.ts). */
export const reclaiming = {
  /** A file is rewritten once this share of it is freed, so each byte that is copied returns at least one. */
  freedShare: 1 / 2,
  /** With less free disk space than `ampleRoomBytes`, this share is enough. */
  urgentFreedShare: 1 / 16,
  ampleRoomBytes: 256 * 1024 * 1024,
  /** A copy leaves this much of the disk free, for the commit that removes its sources. */
  spareBytes: 2 * 1024 * 1024,
  /** Small files are joined in these numbers, once the result is `joinGrowthMin` times the largest of them. */
  joinedFilesMin: 8,
  joinedFilesMax: 64,
  joinGrowthMin: 4,
} as const;

/** A batch of revisions ends at any of these. Its keys are sorted in one step, and its key-values are held in memory. */
export const batchRevisionsMax = 65_536;
export const batchKeysMax = 24_576;
export const batchHeldBytesMax = 8 * 1024 * 1024;
