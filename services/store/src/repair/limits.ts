// The limits and intervals of a member's repairs. Times are in milliseconds.

/** A member stops, and says that its disk is failing, rather than do more repairs than these within the window. */
export const repairsMax = 5;
export const valueRepairsMax = 100;
export const repairWindowMs = 3_600_000;
/** The repairs that a member remembers. */
export const repairsKeptMax = 200;

/** Damaged files are kept this long after the last repair. */
export const setAsideKeptMs = 7 * 24 * 3_600_000;
export const setAsideCheckMs = 1_000;

/** The pause between two attempts at a repair. It doubles up to the maximum. */
export const attemptPauseMinMs = 25;
export const attemptPauseMaxMs = 500;
/** The timeout of a question to a peer, and of a request that needs its quorum. */
export const peerAnswerMs = 2_000;
export const peerChangeMs = 10_000;
/** A member that cannot be repaired yet logs why after this time, and again at the longer interval. */
export const waitingFirstMs = 5_000;
export const waitingNextMs = 60_000;

/** Peers dial a member every 250 ms. One whose flags name no peer waits this long for them before it founds a store. */
export const firstStartListenMs = 350;
/** It still heeds them for this long afterwards, at this interval. Later its own writes count for more. */
export const foundingDoubtMs = 30_000;
export const foundingCheckMs = 100;
/** Beyond this many records of members' peers in a user's state directory, those of members without data are removed. */
export const membershipRecordsMax = 256;
/** How often a member whose log is still empty asks its peers whether it has run before. */
export const earlierRunCheckMs = 2_000;
/** How long a damaged member waits to hear from any peer, if it may have none. */
export const peersListenMs = 1_500;
/** The most peer URLs that are taken from such calls. */
export const callersMax = 64;

/** The pause between two steps of the WAL's scrub. */
export const walScrubMs = 3_000;

/** Reads wait this long for a damaged value to be fetched. */
export const valueWaitMs = 2_000;
/** How often one read is repeated because it has met a damaged value. */
export const readRepeatsMax = 10;
/** After a restart, values that no peer supplies for this long are repaired by a snapshot. */
export const valuesBeforeSnapshotMs = 5_000;
/** A member whose database is damaged asks another peer for a snapshot if none has begun after this time. */
export const snapshotAskMs = 1_000;
