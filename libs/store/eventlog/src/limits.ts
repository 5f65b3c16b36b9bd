// The limits and timers of the event log. Times are milliseconds on the monotonic clock.

export const eventLogLimits = {
  /** The beacon interval while there are new revisions, and while idle. */
  beaconIntervalMs: 100,
  beaconIdleMs: 250,
  /** Every n-th beacon carries the chain heads even when nothing changed. */
  beaconHeadsEvery: 4,
  /** A lower term is accepted again after this long without a higher one, as happens after a restore. */
  deposedMs: 10_000,
  /** Without a beacon for this long the bus counts as down. */
  beaconStaleMs: 500,
  /** A follower's tick interval while work is in progress, and its longest sleep. */
  watchdogTickMs: 20,
  watchdogRestMaxMs: 1_000,
  /** A tick this late means that this process stalled, so messages may be waiting in its sockets. */
  ownStallMs: 200,
  /** The grace period after such a stall. */
  ownStallGraceMs: 100,
  /** A publisher's tick interval while work is in progress, and its interval while it does not lead. */
  publisherTickMs: 20,
  publisherRestMaxMs: 250,
  /** When the head stays ahead of the applied revision for this long, the last messages count as lost. */
  tailLagMs: 150,
  /** Gaps up to this many revisions are repaired from the store first. */
  smallGapRevisions: 500,
  /** A replay without progress for this long is given up. */
  replayStallMs: 300,
  /** Timeout for opening a replay. */
  replayCreateMs: 400,
  /** A watch that is behind and silent for this long is opened again. */
  repairStallMs: 3_000,
  repairBackoffMinMs: 50,
  repairBackoffMaxMs: 2_000,
  /** Maximum jitter before a catch-up, to avoid repair storms. */
  catchUpJitterMs: 10,
  /** How often the store's revision is compared with the beacons' head. */
  crossCheckMs: 3_000,
  /** Messages held ahead of a gap, over all chains; at the limit the held set is dropped and catch-up fetches it. */
  heldMessagesMax: 20_000,
  /** As above, in payload bytes. */
  heldBytesMax: 64 * 1024 * 1024,
  /** Unacknowledged captured messages. Beyond this, capture resyncs while live publishing continues. */
  captureWindow: 512,
  /** Unacknowledged backfill messages. */
  backfillWindow: 256,
  /** Revisions that a new leader, or a reconnected one, sends again. */
  liveOverlap: 300,
  /** Revisions that the stream keeps for replay. A follower that is further behind continues from the store. */
  streamRevisionsMax: 50_000,
  /** Extra revisions allowed before a purge, so that old ones are removed in batches. */
  streamRevisionsSlack: 5_000,
  /** Live messages sent in one turn before yielding. */
  publishBatch: 512,
  /** Bytes queued on the connection beyond which nothing more is handed to it. */
  outboundBytesMax: 8 * 1024 * 1024,
  /** Timeout for acknowledgements. */
  ackTimeoutMs: 700,
  /** Timeout for requests about the stream. */
  streamTimeoutMs: 600,
  /** Timeout for creating the stream, which is slow for a replicated one after a cold start. */
  streamCreateMs: 10_000,
  streamRetryMinMs: 150,
  streamRetryMaxMs: 2_000,
  /** Another store's stream counts as abandoned when that store has sent no beacon for this long. */
  abandonedStreamMs: 60_000,
  /** The same for the stream of what is probably this store, before a restore or an upgrade. */
  inheritedStreamMs: 1_500,
  /** How often the stream is compared with what it acknowledged. */
  rewindProbeMs: 2_000,
  /** Space reserved in a message for headers and subject. */
  messageOverheadBytes: 8_192,
  /** Subjects beyond this are shortened; the protocol line ends at 4,096 bytes. */
  subjectBytesMax: 2_048,
} as const;

/** Type of {@link eventLogLimits}, so that tests can shorten timers. */
export type EventLogLimits = { readonly [Name in keyof typeof eventLogLimits]: number };
