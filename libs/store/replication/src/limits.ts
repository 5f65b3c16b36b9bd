// The limits of the Raft driver. Times are in milliseconds.

/** This member's pending proposals. Beyond this, `propose` rejects with `raft.overloaded`. */
export const pendingProposalsMax = 20_000;
/** Payload bytes of the pending proposals. */
export const pendingProposalBytesMax = 128 << 20;
/** Reads waiting for a confirmed index. */
export const pendingReadsMax = 100_000;
/** ReadIndex requests that this member has in flight. */
export const readContextsMax = 64;
/** Raft's tick. */
export const tickMs = 10;
/** An idle member defers its ticks for at most this fraction of an election timeout. */
export const idleFractionMax = 0.4;
/** The only member of a group has no heartbeat to send or expect, and defers its ticks for this long. */
export const soleMemberIdleMs = 1_000;
/** Ticks delivered after a late timer. More would make peers time out because of this member's own stall. */
export const catchUpTicksMax = 5;
/** A leader steps down after this many election timeouts without a quorum, which leaves time for a slow round trip. */
export const checkQuorumTimeouts = 2;
/** A CPU-starved member waits this multiple of the longest recent silence before it times out (cpu-starvation.ts). */
export const silenceFactor = 3;
/** Half-life of the recorded silence and CPU wait time. */
export const starvationHalfLifeMs = 10_000;
/** A process that waits for a CPU for this fraction of the time counts as starved. */
export const starvedFraction = 0.2;
/** The largest multiplier of the election timeout under CPU starvation. */
export const timeoutFactorMax = 16;
/** The typical latency is the median of this many samples. They are forgotten when none follows for the maximum age. */
export const latencySamples = 5;
export const latencySampleMaxAgeMs = 60_000;
/** Half-life of the peak latency. */
export const latencyHalfLifeMs = 10_000;
/** The election timeout is at least this multiple of the typical commit latency, up to the maximum. */
export const latencyFactor = 2;
export const slowElectionTimeoutMaxMs = 1_500;
/** The maximum during an election, which needs two syncs in a row. */
export const electionRoundMaxMs = 10_000;
/** The election timeout doubles with each term without a commit beyond this number. */
export const termsBeforeBackoff = 2;
/** The longest extension of a request's timeout while commits are slow. */
export const requestExtensionMaxMs = 25_000;
/** The same while the state machine works on a large entry (applier.ts). */
export const applyExtensionMaxMs = 120_000;
/** A write that takes longer (or the election timeout, if that is more) is stalled. */
export const diskStallMs = 500;
/** A leader's disk counts as slow or stalled only if it takes this multiple of the followers' peak latency. */
export const slowDiskFactor = 4;
/** The minimum time between two attempts to hand over leadership in one term. */
export const handoverRetryMs = 2_000;
/** A leader's write is slow if it takes this long and the followers committed its entries first. */
export const slowWriteMs = 100;
/** After this many consecutive slow writes the leader transfers leadership. */
export const slowDiskWrites = 8;
/** The minimum time between two such transfers. */
export const slowDiskPauseMs = 30_000;
/** How often a voter sends latency reports: with few writes, with more, and while one of its links has a slow sample. */
export const latencyReportMs = { idle: 900, busy: 200, measuring: 100 } as const;
/** A voter is busy if it has logged this many entries since its last report. An idle cluster's Leases make two a second. */
export const busyEntriesMin = 4;
/** A link's typical latency is the highest that so many of its last samples reach. */
export const linkTypicalSamples = { reachedBy: 4, of: 6 } as const;
/** The samples that a link's peak latency is taken from. */
export const linkPeakSamples = 30;
/** A link's latency is unknown after this time without a report. */
export const linkSilenceMaxMs = 2_000;
/** A member is slow once its latency has been at least the minimum, and this multiple of the others', for `confirmMs`. */
export const slowMember = { latencyMinMs: 100, factor: 4, confirmMs: 400 } as const;
/** A slow leader waits this many election timeouts for its handover, which takes two of its slow round trips. */
export const slowLeaderPatience = 3;
/** A slow leader that recovers this soon after its handover vetoes further ones. Its peak takes 3 s to fade. */
export const futileHandover = { withinMs: 4_500, vetoMs: 300_000 } as const;
/** A member is unhealthy after this many election timeouts without a leader, which an election rarely takes. */
export const leaderlessTimeoutsUnhealthy = 2;
/** The size of the log in memory that triggers a compaction regardless of the entry count. */
export const logBytesSoftMax = 24 << 20;
/** Beyond this size a compaction does not wait for the state machine's next periodic commit. */
export const logBytesUrgent = 64 << 20;
/** When a compaction leaves the log too large, the next attempt follows after this growth or after this time. */
export const logBytesStep = 8 << 20;
export const compactionRetryMs = 1_000;
/** Beyond this size the log is compacted even if lagging followers then need a snapshot. */
export const logBytesHeldMax = 256 << 20;
/** The most that a compaction keeps for followers that are not connected. One that needs more gets a snapshot. */
export const catchUpBytesMax = 16 << 20;
/** How often a purge of the log checks whether its entries can be compacted. */
export const purgePollMs = 200;
/** Delay before retrying a failed snapshot transfer. */
export const snapshotRetryMs = 500;
/** The entries after a delivered snapshot are kept this long, even if its receiver is too busy to respond. */
export const snapshotCatchUpMs = 3_000;
/** How long a leadership transfer waits for the new leader, also in `stop`. */
export const transferTimeoutMs = 1_000;
/** Messages queued for one peer while its connection is blocked. Further frames are dropped. */
export const linkQueueMessagesMax = 8_192;
/** Timeout of the handshake with a peer. It doubles while the peer's port accepts connections and the handshake fails. */
export const handshakeTimeoutMs = 1_000;
export const handshakeTimeoutMaxMs = 8_000;
/** Minimum and maximum backoff between attempts to connect to a peer. */
export const reconnectMinMs = 10;
export const reconnectMaxMs = 250;
/** Timeout of the probe that checks whether a peer's port accepts connections. */
export const probeTimeoutMs = 200;
/** The sender of a snapshot gives up when the receiver takes nothing for this long. The whole transfer has no limit. */
export const snapshotSendStallMs = 600_000;
/** The receiver gives up when nothing arrives for this long, or for the shorter time if the snapshot is superseded. */
export const snapshotStallMs = 30_000;
export const supersededSnapshotStallMs = 3_000;
/** The size of a snapshot's messages on a slow link. The receiver sees progress only in whole messages. */
export const snapshotMessageBytes = 32 << 10;
/** On a faster link a message has the bytes that were acknowledged in the last tick, up to this size. */
export const transferMessageBytesMax = 480 << 10;
export const transferTickMs = 100;
/** The sender reads no further while this much of a snapshot is unacknowledged. It is the most that a cut repeats. */
export const transferWindowBytes = 4 << 20;
/** After a cut the sender reconnects at this interval, for as long as the receiver waits. */
export const transferReconnectMs = 100;
export const transferResumeMs = snapshotStallMs;
/** How long a peer may take to say what kind of snapshot it wants. */
export const snapshotPrepareMs = 5_000;
/** Larger terms, indexes and rounds from peers are malformed. No cluster gets there, and arithmetic stays exact. */
export const positionMax = 2 ** 48;
/** Largest peer frame: an append message of the core plus one entry of any size that the store accepts. */
export const frameBytesMax = 256 << 20;
/** A leader is busy once it has replicated this many rounds in a window, and until the next window ends. */
export const busyLeader = { rounds: 10, windowMs: 500 } as const;
/** A follower that a busy leader does not need for its quorum gets a batch this often, or at this size. */
export const followerBatchMs = 50;
export const followerBatchBytesMax = 128 << 10;
/** A follower stands in for another in the quorum only if it is at most this much slower. */
export const slowerFollower = { factor: 2, marginMs: 3 } as const;
/** A follower accepts no batches for this long after a linearizable read. */
export const readersRememberedMs = 100;
/** How long a repeated acknowledgement waits for a newer one to replace it. */
export const repeatedAckMs = 20;
/** The largest WAL batch whose buffer is reused for the next one. */
export const walBufferBytesMax = 1 << 20;
/** Zeros are written in pieces of this size when a segment is prepared. */
export const zeroFillBytes = 1 << 20;
/** How much of the WAL one step of its scrub reads. */
export const walScrubBytes = 1 << 20;
/** The records in one batch of a mended WAL. */
export const mendBatchRecords = 64;
/** Delay before a write that found the disk full is repeated. */
export const diskFullRetryMs = 500;
/** Delay before this member publishes its name and URLs again. */
export const announceRetryMs = 500;
/** The default maximum number of learners in a group. */
export const learnersMax = 1;
/** The maximum number of replicas. They do not count as learners. The leader sends the whole log to each. */
export const replicasMax = 8;
/** Beyond this size of the log, no entry is kept for a replica. It stays below `logBytesUrgent`, which slows the leader. */
export const replicaLogBytesMax = 48 << 20;
/** A replica and its leader bear this many election timeouts of silence, since one large entry fills a slow link for seconds. */
export const replicaPatience = 10;
/** After this many election timeouts without a leader, a member asks its peers whether it was removed. */
export const leaderlessTimeoutsMax = 4;
/** Peers whose incarnations are remembered. Far more than a group ever has at once. */
export const peersKnownMax = 256;
/** Limits on guests (guest-links.ts): their number, the URLs of each, and the length of a URL. */
export const guestsMax = 16;
export const guestUrlsMax = 8;
export const guestUrlBytesMax = 512;
/** Interval between a leaderless member's queries to its peers, and the timeout of each. */
export const describeIntervalMs = 1_000;
export const describeTimeoutMs = 1_000;
/** How often a member tells its peers its applied index, if that has changed, and how often it saves theirs. */
export const appliedReportMs = 200;
export const appliedSaveMs = 5_000;
/** A member whose state is lost waits this many election timeouts before it campaigns, and leads for at most this long. */
export const lostStatePatience = 5;
export const lostStateLeadMs = 2_000;
/** How often, and how many times, such a member checks whether its log has reached an offered snapshot. */
export const lostStatePollMs = 25;
export const lostStatePollsMax = 20;
/** A removed member waits this long before it exits, so that its last responses reach the others. */
export const removedLingerMs = 500;

/** The largest share of a WAL segment that a member leaves unused, so that members rotate at different times. */
export const walUnusedShareMax = 1 / 8;
