// The limits of sending clients to other members. Times are in milliseconds.

/** The time that the retry test gives a client to retry. etcd's Go client takes up to 28 ms. */
export const retryStepMs = 100;
/** A call that was refused this often has shown that its retries come back. */
export const refusalsToReturn = 3;
/** A call that was refused this often ends the test, even if few others came back. */
export const refusalsMax = 12;
/** So many calls must have stayed away, because a client may also cancel a call instead of retrying it. */
export const departuresMin = 3;
/** The calls that one retry test follows. */
export const testedCallsMax = 1_000;
/** A call with less time than this is served, because it might not live to be retried. */
export const refusableTimeoutMinMs = 250;
/** A connection whose calls came back is tested again after this time. The other members may have recovered. */
export const retestMs = 30_000;
/**
 * How long a client with other endpoints is kept from reconnecting. A slow member knows that a quorum works without it.
 * A member without a leader does not, and may be the only one that the client still reaches.
 */
export const holdMs = { slow: 45_000, leaderless: 3_000 } as const;
