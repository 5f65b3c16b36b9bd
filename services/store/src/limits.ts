// The limits and intervals of the store's service layer.

/** How long requests in progress may continue during shutdown. */
export const drainMs = 500;

/** Free disk space required at the first start, which preallocates two WAL segments. Later starts need none. */
export const firstStartBytesMin = 34 * 1024 ** 2;

/** A member logs a warning after this long without a leader, and repeats it at the longer interval. */
export const leaderlessFirstMs = 5_000;
export const leaderlessNextMs = 5 * 60_000;

/** How often the peer addresses file is checked for changes. */
export const peerAddressesReloadMs = 1_000;

/** Replicas of the event stream, and its size limit on each server. */
export const streamReplicasMax = 3;
export const streamBytesMax = 4 * 1024 ** 3;

/** How far a JSON body may exceed twice the maximum request size, and the largest gateway response. */
export const gatewayBodyOverheadBytes = 64 * 1024;
export const gatewayAnswerBytesMax = 64 * 1024 * 1024;
/** Characters of a JSON response that are encoded before yielding to the event loop. */
export const gatewayPieceLength = 256 * 1024;

/** Slow request log lines per window. Further ones are counted and reported with the next line. */
export const slowRequestLinesMax = 10;
export const slowRequestWindowMs = 10_000;

/** How often the discovery service is polled, and how many failures in a row end the start. */
export const discoveryPollMs = 500;
export const discoveryFailuresMax = 240;

/** The pause between two measurements of a replica's lag, the time that one may take, and how often the result is saved. */
export const lagCheckMs = 250;
export const lagTimeoutMs = 5 * 60_000;
export const lagSaveMs = 1_000;

/** Before a takeover or a forced new cluster, a silent member is asked this many times. One that answers has this long to prove a quorum. */
export const takeoverRounds = 3;
export const quorumProofMs = 3_000;
/** A recovery that cannot use the clock raises the revision by this: more than the old store can have written meanwhile. */
export const recoveryRevisionBump = 1_000_000_000;
/** How often a member without a leader asks whether another voter has gone on without it. */
export const successorCheckMs = 5_000;
