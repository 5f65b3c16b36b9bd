// Bounds of the API client and the event recorder.

/** Default timeout of a whole call, including retries. */
export const callTimeoutMs = 10_000;
/** Timeout of one attempt on one server, before failing over to the next. */
export const attemptTimeoutMs = 4_000;
/** Both grow together, until an attempt lasts this multiple of the peak latency of writes, or the maximum. */
export const attemptLatencyFactor = 2;
export const attemptTimeoutMaxMs = 34_000;
export const latencyHalfLifeMs = 30_000;
/** Objects per page of a list. */
export const listPageSize = 500;
/** A page that is too large to read is asked for again with this fraction of the objects. */
export const listPageShrink = 1 / 4;
/** Initial and maximum backoff between passes over all servers. */
export const retryBaseMs = 50;
export const retryMaxMs = 1_000;
/** An unreachable server is tried last for this long. */
export const serverCooldownMs = 500;
/** Upper limit on the delay taken from a Retry-After header. */
export const retryAfterMaxSeconds = 5;
/** How long credentials from files are used before the files are read again. */
export const credentialsFreshMs = 60_000;
/** A plug-in's credential is renewed this long before it expires. */
export const credentialsMarginMs = 10_000;
/** How long a rejected request waits for a plug-in. One that takes longer probably waits for a person. */
export const renewalWaitMs = 10_000;
/** The shortest time between two renewals of credentials, and what it grows to while they fail. */
export const renewalIntervalMs = 5_000;
export const renewalIntervalMaxMs = 120_000;
/** Largest response that is read into memory (one page of a list). */
export const responseBytesMax = 64 * 1024 * 1024;
/** Longest line of a watch stream. */
export const watchLineBytesMax = 8 * 1024 * 1024;
/** Longest line of an untyped stream: far more than two versions of the largest object. */
export const streamLineBytesMax = 32 * 1024 * 1024;
/** How much of an untyped response that is not JSON becomes its message. */
export const plainMessageLengthMax = 200;
/** Distinct Events remembered for deduplication. */
export const eventMemoryMax = 4_096;
/** How often lapsed counts and rate limits, and the Events of deleted objects, are forgotten. */
export const eventSweepEveryMs = 60_000;
/** Events waiting to be written; more are dropped and counted. */
export const eventQueueMax = 1_000;
/** An Event whose responses keep getting lost is dropped after this many writes. */
export const eventAttemptsMax = 3;
/** Events written at the same time. */
export const eventWritersMax = 2;
/** Burst and per-second rate of one recorder's writes; upstream's limits for a component. */
export const eventWritesBurst = 100;
export const eventWritesPerSecond = 50;
/** Events about one object that differ only in their message are combined beyond this count. */
export const similarEventsMax = 10;
/** Idle time after which the count of similar Events is reset. */
export const similarEventsMs = 600_000;
/** Burst and refill period for Events about one object from one component. */
export const eventsOfObjectBurst = 25;
export const eventsOfObjectEveryMs = 300_000;
/** Message length of an Event, as the API allows. */
export const eventMessageMax = 1_024;
/** Maximum length of the reason sent with a request. */
export const reasonLengthMax = 200;
