// The limits and intervals of the member's loops.

/** Recent revisions kept in memory for watchers; older ones are read from storage. */
export const recentRevisionsMax = 8_192;
export const recentBytesMax = 16 * 1024 * 1024;

/** Revisions examined per step of a watcher that catches up; other work runs between two steps. */
export const catchUpRevisionsMax = 256;
/** The events of revisions from storage that such a step examines, whether or not the watcher gets them. */
export const catchUpEventsMax = 2_000;

/** What one scan of the history reads, so that it delays other requests by only a few milliseconds. */
export const databaseScanSize = { limit: 2_048, bytesMax: 1024 * 1024 } as const;
export const archiveScanSize = { limit: 4_096, bytesMax: 2 * 1024 * 1024 } as const;

/**
 * Event bytes in one watch response (at least one whole revision). Streams on a connection are interleaved frame by
 * frame, so with many streams all responses complete at about the same time. This bounds that delay.
 */
export const watchResponseBytes = 128 * 1024;

/** Total size of the large range responses cached for identical requests at the same revision. */
export const sharedAnswersBytesMax = 32 * 1024 * 1024;

/** A larger range response is not buffered. It is read again as the client consumes it, with a buffer of this size. */
export const answerHeldBytesMax = 24 * 1024 * 1024;
export const pieceBufferBytes = 4 * 1024 * 1024;

/** The largest message of gRPC. */
export const answerBytesMax = 0x7fff_ffff;

/** How often a watch stream looks whether its congested connection takes more again. */
export const congestionPollMs = 100;

/** Encoded catch-up responses kept for watchers that are equally far behind. */
export const catchUpCacheMax = 16;

/** After a large revision, the watchers of a stream have this long to catch up before a compaction can end them. */
export const catchUpGraceMs = 300_000;

/** Watchers on one stream; a further create is rejected with a reason. */
export const watchersPerStreamMax = 100_000;

/** How far a watch response may exceed the maximum request size before it is fragmented (etcd: 512 KiB). */
export const fragmentHeadroomBytes = 512 * 1024;

/** The request timeout, excluding the part that depends on the election timeout. */
export const requestTimeoutBaseMs = 5_000;

/** The longest interval of lease expiry checks, the leases expired per check, and the expiry proposals in flight. */
export const leaseExpiryMs = 500;
export const leaseExpiriesPerTurnMax = 500;
export const leaseExpiriesInFlightMax = 16;

/** While leases exist and nothing is written, cluster time is recorded in the log this often. */
export const timeMarkMs = 5_000;

/** Lease ids renewed by one proposal; more wait for the next. */
export const leaseRenewIdsMax = 1_000;

/** How long the database size is cached for quota checks. Querying it takes about 50 µs. */
export const quotaCacheMs = 100;

/** With less free disk space than both of these, a member refuses writes that add data. */
export const diskFreeBytesMin = 64 * 1024 * 1024;
export const diskFreeFractionMin = 0.1;
/**
 * The disk space that a member keeps free beyond that, so that it can delete its keys. A deleted key is written six times:
 * twice each in its event and in the undo log, and in a tombstone and a history row. The first values are copied too.
 */
export const deletionBytesPerKey = 512;
export const deletionValueBytesMax = 8 * 1024 * 1024;
export const deletionBytesMax = 512 * 1024 * 1024;

/** The longest interval between auto-compaction checks, and the most revision samples kept per retention period. */
export const compactionCheckMaxMs = 30_000;
export const compactionSamplesMax = 20_000;

/** Rows removed by one step of the sweep after a compaction, and the pause between steps. */
export const sweepRowsPerStep = 1_000;
export const sweepPauseMs = 10;
/** How long the rows of a large delete stay, so that its watchers are served first. A compaction ends the wait. */
export const deletedRowsWait = { totalMs: 3_000, pollMs: 100 } as const;
/** How often a sweep that a reader holds back is tried again. */
export const heldSweepRetryMs = 1_000;
/** While the storage's commits lag, the sweep removes this many rows for each new revision. */
export const sweepRowsPerRevision = 2;

/** How often work that waits for the storage's commits looks whether they have caught up. */
export const pressurePollMs = 2;

/** A revision with more events than this many steps have rows is published as a reference. */
export const publishedStepsMax = 20;

/** Election timeouts without a leader after which `hasleader` calls fail, as in etcd. */
export const leaderlessElectionsMax = 3;

/** First chunk of a streamed range, in keys; it grows to a slice. */
export const rangeStreamFirstKeys = 10;

/** How long the files of an unfinished copy wait for another transfer. */
export const receivedFilesKeptMs = 600_000;

/** The free disk space that a member asks for beyond a snapshot's size, for the commits that load it. */
export const snapshotSpareBytes = 4 * 1024 * 1024;
/** After a snapshot did not fit, the next one is declined for this long, unless the disk has more room. */
export const snapshotRoomRetryMs = 30_000;

/** The most of a snapshot stream that is made without a pause, apart from one large value. */
export const snapshotTurnBytesMax = 1024 * 1024;

/** Bytes in one message of a snapshot stream, and read from a backup file at a time. */
export const snapshotBlobBytes = 128 * 1024;
export const backupReadBytes = 1024 * 1024;

/** The block size and the number of cached blocks for reading a database, whose pages are in no fixed order. */
export const backupBlockBytes = 256 * 1024;
export const backupBlocksMax = 64;

/** A restore flushes to disk after this many bytes. */
export const restoreFlushBytes = 64 * 1024 * 1024;

/** The number of simple tokens kept (the oldest is evicted), and the TTL of an unused one. */
export const authTokensMax = 100_000;
export const simpleTokenTtlMs = 300_000;
/** Password hashes computed at a time, and how many may wait. Further ones are rejected. */
export const passwordChecksMax = 2;
export const passwordChecksWaitingMax = 64;

/** The interval of corruption checks, and the time that followers get to apply the revision being compared. */
export const corruptionCheckMs = 5_000;
export const corruptionSettleMs = 500;
/** A member raises CORRUPT after so many checks in a row in which hashes differ, and none has a majority. */
export const disputedRoundsMax = 3;
/** Comparing the contents reads every value. So they are compared after this time, and a second for each so many bytes. */
export const comparisonIntervalMsMin = 5 * 60_000;
export const comparisonBytesPerSecond = 1024 * 1024;

/** A client that reads nothing for this long loses its pinned revision. */
export const readerStallMs = 300_000;

/** How long the next round of lease renewals waits for the previous one. */
export const leaseRoundWaitMs = 100;

/** How often a member of a store without an ID looks for a leader, to propose one. */
export const lineageIdRetryMs = 50;
/** The backoff between attempts to compare that ID with those of all other members. */
export const lineageCompareMinMs = 1_000;
export const lineageCompareMaxMs = 30_000;

/** How often a member offers a session's transaction to a leader that cannot decide on it yet. Then the client retries. */
export const sessionOffersMax = 4;

/** How often a member looks for files of the log to rewrite, and the pause between two steps of that while commits lag. */
export const reclaimCheckMs = 1_000;
export const reclaimLagPauseMs = 50;
/** The steps, of a mebibyte each, with which a stopping member goes on removing erased values from those files. */
export const stopPurgeStepsMax = 128;
/** At this interval, a multiple of `reclaimCheckMs`, one more file of the log is rid of its swept values. */
export const logPurgeMs = 30_000;

/** How often the scrub looks at the files in which damage has been met. */
export const scrubSuspectsMs = 1_000;
/** At this interval, a multiple of that, the scrub takes so many steps of a mebibyte in the index, and as many in the log. */
export const scrubRoundMs = 10_000;
export const scrubStepsPerRound = 16;
/** It takes fewer if the member has applied more than so many entries since the last round. */
export const scrubStepsWhileBusy = 2;
export const scrubBusyEntries = 1_000;

/** The pause after a defragmentation that was to remove erased values has failed. */
export const tablePurgeRetryMs = 60_000;
/** How long a member waits for another to say whether it has finished an erasure. */
export const erasureAskMs = 3_000;
