// Timings and limits of the failure detector. Durations are counted in rounds, not measured, so that a stall of the
// detector's own process makes no peer look silent.

/** The pause between two rounds. */
export const roundMs = 400;
/** A peer is unreachable after this many rounds in a row without a reply: 1.6 to 2 s, and ten echo requests. */
export const silentRoundsMax = 4;

/**
 * Peers that get one echo request in a round, in turn. With more peers, each is probed less often. The number is chosen so
 * that probing costs an idle node less than 0.2 % of a core.
 */
export const routineProbesMax = 5;
/** Suspects that are examined at a time; the others wait for their turn. */
export const suspectsMax = 32;
/** Echo requests to a suspect in one round, so that packet loss does not look like silence. */
export const probesPerSuspect = 3;
/** A suspect is passed on to other nodes once this many echo requests in a row have had no reply. */
export const unansweredProbesToGossip = 3;

/** A suspect also gets TCP connection attempts once it has been silent for this many rounds. */
export const silentRoundsToConnect = 2;
/** Shorter than TCP's first retransmission, so that a connection tests the same moment as the echo requests beside it. */
export const connectTimeoutMs = 900;

/** Unreachable peers that are probed in one round; the others wait for their turn. */
export const recoveryProbesMax = 16;
/** What an unreachable node gets in one round from all others together. In a larger cluster, each probes it less often. */
export const recoveryProbesReceivedMax = 100;
/** Every this many unanswered probes of an unreachable peer, TCP is tried again. */
export const recoveryProbesPerConnect = 5;
/** A recovering peer starts over after this many unanswered probes in a row. A single one is packet loss. */
export const recoveryMissesMax = 2;

/** An unreachable peer is used again after it has answered for this long (2 s). */
export const holdDownRoundsMin = 5;
/** The hold-down doubles, up to this (32 s), for a peer that is lost again within `stableRounds` (30 s) of its return. */
export const holdDownRoundsMax = 80;
export const stableRounds = 75;
/** A peer that answers again within this many rounds of its verdict, 6 s of silence in all, is taken not to have rebooted. */
export const briefLossRoundsMax = 10;
