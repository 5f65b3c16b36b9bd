// The limits of the etcd state machine.

/** Greatest TTL of a lease in seconds; above it: "too large lease TTL". */
export const leaseTtlSecondsMax = 9_000_000_000;

/** Default of `--max-txn-ops`; above it: "too many operations in txn request". */
export const txnOpsMaxDefault = 128;

/** Nested transactions deeper than this are refused as too many operations (protobuf stops at 100 levels of messages). */
export const txnDepthMax = 32;

/** A response holds reads of up to the bytes of this many steps. More are deferred (deferred-reads.ts). */
export const heldReadSteps = 4;
/** A response that is this many times smaller than a step holds its reads however little memory is left. */
export const smallReadsPerStep = 16;
/** The reserve for reads that cannot be deferred. */
export const unrepeatableReadBytesMax = 64 * 1024 * 1024;

/** A part of a dump that has the bytes of more than this many steps is loaded as it arrives, if it holds revisions. */
export const heldPartSteps = 4;

/** A larger part of a dump is emitted in pieces of this size. */
export const dumpPieceBytes = 1024 * 1024;

/** A frame of a copy has this much of a file, or about this much of a table. A larger frame than the maximum is damaged. */
export const copyPieceBytes = 448 * 1024;
export const copyRowsBytes = 64 * 1024;
export const copyFrameBytesMax = 256 * 1024 * 1024;

/** The longest user or role name. With its prefix it is a table key, which is limited to 1,900 bytes. */
export const authNameBytesMax = 1_895;

/** The keys, and key bytes, sorted by revision in one pass (revision-window.ts). More need further passes. */
export const windowRows = 1024 * 1024;
export const windowKeyBytes = 96 * 1024 * 1024;

/** Bytes of imported revisions that are buffered in memory before they are stored. */
export const importUnsettledBytes = 8 * 1024 * 1024;

/** The most that a database grows by its conversion to data format 4. Only tiny values make it grow at all. */
export const conversionGrowthMax = 1.25;

/** A conversion is given up with less free disk space, while it can still commit its own removal. */
export const conversionSpareBytes = 32 * 1024 * 1024;

/** A store's lineage names this many of the stores that it was restored from. */
export const ancestorsMax = 100;

/**
 * A recovery takes its first revision from the clock: 100,000 for each second since 2020, which is more than a store can
 * write. Every release must use the same two numbers, or a later recovery could begin below an earlier one.
 */
export const clockEpochMs = 1_577_836_800_000;
export const clockRevisionsPerMs = 100;
/** The clock is taken to be wrong if its revision is not this far above the data's, or is after the year 2178. */
export const clockLeadMin = 10_000;
export const clockRevisionMax = 500_000_000_000_000;
/** The data may have been written on a machine whose clock was this much ahead. */
export const clockSkewMsMax = 60_000;
/** A recovery waits at most this long for a clock that is just behind the data. */
export const clockWaitMsMax = 5_000;

/** A client session expires this long after it was opened, in cluster time. Clients open a new one much sooner. */
export const sessionLifetimeMs = 300_000;
/** Beyond this many sessions, or results of all their open transactions, the oldest sessions are dropped. */
export const sessionsMax = 16_384;
export const sessionResultsMax = 65_536;
