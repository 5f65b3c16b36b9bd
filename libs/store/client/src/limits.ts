// Defaults and timeouts of the client library.

/** The TTL of a lease, lock or candidacy for which the caller names none. */
export const ttlSecondsDefault = 10;
/** A lease is renewed this many times in each TTL, as by etcd's Go client. */
export const renewalsPerTtl = 3;
/** A long lease is renewed at least hourly. A timer holds only 24 days, so its deadline could otherwise fire too early. */
export const renewalIntervalMsMax = 3_600_000;
/** A lease is requested this many times while each grant takes over half of its TTL. */
export const slowGrantsMax = 3;
/** A lease counts as lost after this share of its TTL. The rest allows for late timers and for clocks of different speed. */
export const trustedShareOfTtl = 0.9;

/** The timeout of a lease request's first attempt. Later attempts get longer. */
export const leaseAttemptMs = 500;
/** The pause before work in the background tries again. */
export const retryPauseMs = 100;
/** A lock or election reads its keys again after this long without an event, because the watched member may have stalled. */
export const recheckMs = 2_000;
/** A failed attempt to lock waits this long for its key to be deleted. After that, the deletion goes on in the background. */
export const withdrawalMs = 2_000;
