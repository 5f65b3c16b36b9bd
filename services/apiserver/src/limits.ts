// Bounds of the API server. What happens at each is said beside it.

/** Request bodies (bytes); beyond it 413. */
export const bodyBytesMax = 3 * 1024 * 1024;
/** Waiting for seats among the requests that are worked on; then 429 with Retry-After. */
export const seatWaitMs = 15_000;
/** How often the objects of priority and fairness are looked after. */
export const flowStatusEveryMs = 10_000;
/** Until a server that is asked about a token, or about access, has answered. */
export const tokenWebhookTimeoutMs = 30_000;
export const accessWebhookTimeoutMs = 30_000;
/** Answers of one such server that are kept; the oldest goes first. */
export const hookAnswersKept = 8_192;
/** Keys of token issuers are not fetched more often, and for no longer. */
export const issuerKeysEveryMs = 10_000;
export const issuerTimeoutMs = 10_000;
/** Waiting for a resource version the store has not reached yet; then 504. */
export const futureRevisionWaitMs = 3_000;
/** Waiting for the cache to reach the store's revision in a consistent read; then the store answers. */
export const cacheLagMs = 1_000;
/** Without an answer of the store for so long this server is not ready; how often it asks. */
export const storeAnswerMs = 2_000;
export const storeAskEveryMs = 1_000;
/** A whole non-watch request. */
export const requestTimeoutMs = 60_000;
/** Until something behind `/proxy` begins to answer; then 503. */
export const proxyAnswerMs = 600_000;
/** Changes kept per resource for watches that resume; older ones come from the store. */
export const historyEventsMax = 8_192;
export const historyEventsMin = 512;
/** Changes older than this are dropped once more than `historyEventsMin` are kept. */
export const historyAgeMs = 300_000;
/** Stored bytes of the objects that stay parsed; the oldest are parsed again when somebody looks into them. */
export const parsedBytesMax = 16 * 1024 * 1024;
/** Changes that one watch writes before others have their turn. */
export const watchEventsPerTurn = 500;
/** Objects whose events are kept as bytes for the next watch, and the bytes of all of them. */
export const sharedFramesMax = 256;
export const sharedFrameBytesMax = 8 * 1024 * 1024;
/** Kubelets that are asked for metrics at the same time, how long each may take, and how much it may say. */
export const metricsKubeletsAtOnce = 32;
export const metricsTimeoutMs = 5_000;
export const metricsAnswerBytesMax = 16 * 1024 * 1024;
/** What a kubelet said is told again for so long. */
export const metricsFreshMs = 5_000;
/** Batches of audit events are sent so often, each waiting so long for an answer; then they are given up. */
export const auditWebhookAttempts = 5;
export const auditWebhookTimeoutMs = 30_000;
/** An answer of a server of the administrator's (bytes). */
export const hookAnswerBytesMax = 1024 * 1024;
/** How often a KMS plug-in is asked for its current key while values are written, and how long one goes on without it. */
export const kmsAskEveryMs = 60_000;
export const kmsSeedValidMs = 180_000;
/** Seeds of encrypted values that are kept; the oldest is asked for again. */
export const kmsSeedsMax = 4_096;
/** How often the encryption configuration is read again, with --encryption-provider-config-automatic-reload. */
export const encryptionReloadMs = 60_000;
/** Before a value is tried again whose key could not be had. */
export const sealedRetryMs = 1_000;
/** Interval of bookmarks. */
export const bookmarkEveryMs = 60_000;
/** A watch without timeoutSeconds ends after a random time between this and its double. */
export const watchTimeoutMinMs = 1_800_000;
/** Attempts of a patch whose object changed meanwhile. */
export const patchAttemptsMax = 1_000;
/** Attempts of an internal read-modify-write. */
export const updateAttemptsMax = 32;
/** Names tried for generateName. */
export const generateNameAttemptsMax = 8;
/** Longer lists are encoded while they are sent, so many bytes at a time. */
export const listObjectsAtOnce = 1_000;
export const listPieceBytes = 256 * 1024;
/** Objects that a selector looks at before others have their turn. */
export const selectedPerTurn = 1_000;
/** Keys per page when a list is read from the store. */
export const storePageKeys = 1_000;
/** Between two searches for reserved addresses that nobody holds. */
export const allocationRepairMs = 180_000;
/** Objects that one question to a conversion webhook holds, and how long its answer may take. */
export const conversionObjectsMax = 500;
export const conversionTimeoutMs = 30_000;
/** Until a definition that could not be settled, or whose objects are still going, is looked at again. */
export const definitionRetryMs = 250;
/** Lifetime of Event objects. */
export const eventTtlSeconds = 3_600;
/** Bodies from this size on are compressed when the client accepts gzip (bytes). */
export const compressFromBytes = 128 * 1024;
/** Open watches of one server; beyond it 429. */
export const watchesMax = 20_000;
/** Lifetime of tokens by TokenRequest. */
export const tokenSecondsMin = 600;
export const tokenSecondsMax = 2 ** 32;
/** Characters of a writer's reason that are kept with a revision. */
export const whyLengthMax = 512;
/** Requests that may wait for one admission webhook; further ones are treated as if it had failed. */
export const webhookWaitsMax = 100;
/** An answer of a webhook (bytes): a patch of a whole object in base64 fits. */
export const webhookAnswerBytesMax = 8 * 1024 * 1024;
/** Webhooks' servers to which connections are kept. */
export const webhookOriginsMax = 64;
/** Pods of a namespace that are looked at when it asks for a stricter level of security. */
export const podsCheckedMax = 3_000;
/** Between two looks at what quotas count. */
export const quotaEveryMs = 1_000;
/** A quota that somebody charged a moment ago counts what may be on its way to the store: it is not lowered so soon. */
export const quotaSettledMs = 2_000;
/** All quotas are counted anew at least so often: pods end by the clock, too. */
export const quotaRecountMs = 300_000;
/** Between two looks for policies whose expressions have not been checked against types. */
export const policyStatusEveryMs = 1_000;
/** Written objects that have not come back from the store yet; further ones are parsed like those of others. */
export const ownWritesMax = 1_000;
/** Decisions of one kind that are remembered; then all are forgotten. */
export const rememberedAnswersMax = 10_000;
