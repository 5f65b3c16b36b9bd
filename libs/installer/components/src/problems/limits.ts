// The pace of the tracker of problems, and of its notifications.

export const lookEveryMs = 2_000;
/** While a condition may become a problem, or a problem may be over. */
export const lookAgainMs = 1_000;
/** A list that has not been refreshed for this long is not known to be complete. */
export const staleAfterMs = 15_000;
/** After this long without a successful write, the tracker gives up its place as the reporter. */
export const unsharedMsMax = 5_000;

export const sendTimeoutMs = 10_000;
export const sendRetryMs = { min: 1_000, max: 10_000 } as const;
export const heartbeatEveryMsMin = 1_000;
/** Of one request. The rest follow at once. */
export const noticesMax = 50;

/** Longer than Alertmanager's default `group_wait`. */
export const repairShownMs = 45_000;
