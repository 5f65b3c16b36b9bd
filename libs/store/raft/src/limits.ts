// The limits of the Raft core. Sizes count the entry's payload plus a fixed overhead per entry.

/** A leader is idle when it has appended nothing for this many ticks and every follower is caught up. */
export const idleAfterTicks = 20;
/** An idle leader halves its heartbeat rate, but sends at least this many per minimum election timeout. */
export const idleHeartbeatsMin = 3;
/** Payload bytes in one append message, unless a single entry is larger. */
export const appendMessageBytesMax = 1 << 20;
/** Entries in one append message. */
export const appendMessageEntriesMax = 4_096;
/** With this many entries in flight to a follower, the next append waits for as many new entries or a response. */
export const batchingInflightEntriesMin = 16;
/** Append messages in flight to one follower. */
export const inflightMessagesMax = 256;
/** Payload bytes in flight to one follower. */
export const inflightBytesMax = 16 << 20;
/** Payload bytes that a leader has appended but not committed. Further proposals are rejected as overloaded. */
export const uncommittedBytesMax = 64 << 20;
/** Payload bytes in one commit effect, unless a single entry is larger. */
export const commitBatchBytesMax = 4 << 20;
/** Entries in one commit effect. */
export const commitBatchEntriesMax = 4_096;
/** Read requests queued at a leader. Further ones are dropped, and their senders retry. */
export const waitingReadsMax = 65_536;
/** Accounting overhead of an entry, whatever its payload. */
export const entryOverheadBytes = 32;
/** Fraction of the log that a learner must hold before it can be promoted, as in etcd. */
export const learnerReadyFraction = 0.9;
