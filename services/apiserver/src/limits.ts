// Limits of the API server. Each comment says what happens at the limit.

/** Request bodies (bytes); beyond it 413. */
export const bodyBytesMax = 3 * 1024 * 1024;
/** Maximum wait for Priority and Fairness seats; then 429 with Retry-After. */
export const seatWaitMs = 15_000;
/** The newest revisions that an open feed keeps. After `ageMsMax` it also asks the store again. */
export const liveRevisions = { countMax: 1_024, bytesMax: 4 << 20, ageMsMax: 1_000 } as const;
/** Once more than `sizeMin` nodes renew their Leases in a window, renewals wait for its end or for `sizeMax` of them. */
export const nodeLeaseBatch = { windowMs: 50, sizeMin: 4, sizeMax: 32 } as const;
/** Interval for reconciling FlowSchemas and priority levels. */
export const flowStatusEveryMs = 10_000;
/** Timeouts of the authentication and authorization webhooks. */
export const tokenWebhookTimeoutMs = 30_000;
export const accessWebhookTimeoutMs = 30_000;
/** Cached responses per such webhook; the oldest is evicted first. */
export const hookCacheEntriesMax = 8_192;
/** Minimum interval between fetches of an issuer's keys, and the timeout of a fetch. */
export const issuerKeysEveryMs = 10_000;
export const issuerTimeoutMs = 10_000;
/** Waiting for a resource version the store has not reached yet; then 504. */
export const futureRevisionWaitMs = 3_000;
/** Wait for the cache to reach the store's revision in a consistent read; then the read goes to the store. */
export const cacheLagMs = 1_000;
/** The server is not ready if the store does not respond within the timeout; and the interval between probes. */
export const storeProbeTimeoutMs = 2_000;
export const storeProbeIntervalMs = 1_000;
/** Timeout of a non-watch request. */
export const requestTimeoutMs = 60_000;
/** Timeout for the response headers of a `/proxy` backend; then 503. */
export const proxyResponseTimeoutMs = 600_000;
/** Changes kept per resource for watches that resume; older ones come from the store. */
export const historyEventsMax = 8_192;
export const historyEventsMin = 512;
/** Changes older than this are dropped once more than `historyEventsMin` are kept. As upstream, it outlasts a bookmark's minute. */
export const historyAgeMs = 75_000;
/** Encoded size of the objects that stay parsed; older ones are parsed again on access. */
export const parsedBytesMax = 16 * 1024 * 1024;
/** Events that one watch writes before yielding to the event loop. */
export const watchEventsPerTurn = 500;
/** Number of objects whose encoded events are cached for other watches, and their total size. */
export const sharedFramesMax = 256;
export const sharedFrameBytesMax = 8 * 1024 * 1024;
/** Concurrent metrics requests to kubelets, their timeout, and the size limit of a response. */
export const metricsKubeletsAtOnce = 32;
export const metricsTimeoutMs = 5_000;
export const metricsResponseBytesMax = 16 * 1024 * 1024;
/** How long a kubelet's metrics are cached. */
export const metricsFreshMs = 5_000;
/** Attempts per batch of audit events, and the timeout of each; then the batch is dropped. */
export const auditWebhookAttempts = 5;
export const auditWebhookTimeoutMs = 30_000;
/** Size limit of a response from an audit, authentication or authorization webhook, or a token issuer (bytes). */
export const hookResponseBytesMax = 1024 * 1024;
/** How often a KMS plugin is asked for its health and its current key. */
export const kmsStatusIntervalMs = 10_000;
/** How old that answer may be for a health check, or for an unchanged write that may have to re-encrypt. */
export const kmsStatusFreshMs = 1_000;
/** How long a seed stays usable while the plugin does not confirm its key. */
export const kmsSeedValidMs = 180_000;
/** Cached KMS seeds; the oldest is evicted and decrypted again when needed. */
export const kmsSeedsMax = 4_096;
/** How often the encryption configuration is read again, with --encryption-provider-config-automatic-reload. */
export const encryptionReloadMs = 60_000;
/** Delay before retrying a value whose decryption key was unavailable. */
export const decryptRetryMs = 1_000;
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
/** Lists longer than this are encoded while they are sent, in chunks of the size below. */
export const listObjectsAtOnce = 1_000;
/** In a resource with this many objects, those that a watch encodes in protobuf keep that encoding for lists. */
export const keptListItemsMin = 1_000;
export const listChunkBytes = 256 * 1024;
/** YAML takes some ten times as long to write as JSON, so every list of it is sent in chunks, and those are smaller. */
export const yamlChunkBytes = 16 * 1024;
/** On a busy server, a chunk grows up to this size and the time to encode it. */
export const listSliceMax = { bytes: 2 * 1024 * 1024, ms: 50 } as const;
/** Objects that a list encodes, and that a selector examines, before they may yield to the event loop. */
export const encodedPerTurnMin = 32;
export const selectedPerTurn = 1_000;
/** Keys per page when a list is read from the store. */
export const storePageKeys = 1_000;
/** Interval of the repair loop for leaked Service IPs and node ports. */
export const allocationRepairMs = 180_000;
/** How soon a deleted IPAddress or default ServiceCIDR is created again, and how many repairs are written concurrently. */
export const allocationCheckMs = 5_000;
export const allocationRepairsAtOnce = 64;
/** New node ports of a Service that are compared one by one; for more, one compare covers the whole range. */
export const nodePortComparesMax = 16;
/** Reservations that one write makes and releases. More new ones are refused with 413; the repair loop releases the rest. */
export const reservationsPerWriteMax = 3_900;
/** Objects per conversion webhook request, and the request's timeout. */
export const conversionObjectsMax = 500;
export const conversionTimeoutMs = 30_000;
/** Delay before retrying a CRD that failed to reconcile or whose objects are still being deleted. */
export const definitionRetryMs = 250;
/** Of the CRDs that compete for a name, its acceptance is conditional on this many, the oldest, which get it first. */
export const definitionRivalsMax = 64;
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
/** Pending requests per admission webhook; further ones are treated as webhook failures. */
export const webhookWaitsMax = 100;
/** Size limit of a webhook response (bytes). It fits a base64-encoded patch of a whole object. */
export const webhookResponseBytesMax = 8 * 1024 * 1024;
/** Webhook servers with pooled connections. */
export const webhookOriginsMax = 64;
/** Existing pods that are checked when a namespace's Pod Security level becomes stricter. */
export const podsCheckedMax = 3_000;
/** Interval of the quota controller. */
export const quotaEveryMs = 1_000;
/** Writes under one namespace's quotas that are sent together. Conflicts shrink the batch; other writes wait. */
export const quotaBatch = { sizeMin: 4, sizeMax: 64 } as const;
/** Batches in which a write may lose against other API servers; then 429 with Retry-After. */
export const quotaAttemptsMax = 1_000;
/** Interval of a full recalculation of all quotas. Pods can stop counting just because time passes. */
export const quotaRecountMs = 300_000;
/** Interval for finding policies whose expressions have not been type-checked. */
export const policyStatusEveryMs = 1_000;
/** Own writes tracked until the watch returns them; beyond it they are parsed like other servers' writes. */
export const ownWritesMax = 1_000;
/** Cached authorization decisions per cache; beyond it the cache is cleared. */
export const cachedDecisionsMax = 10_000;

/** How often the history index catches up when no query makes it. */
export const historyCatchUpMs = 5_000;
/** How long a query waits for an index that is being built, before it tells its client to ask again. */
export const historyIndexWaitMs = 20_000;
/** A watch of the history: how long it lasts, the pause between its queries, and how soon it notices a closed client. */
export const historyWatchMs = 30 * 60_000;
export const historyWatchPauseMs = 200;
export const historyWatchPollMs = 1_000;
/** Earlier versions of roles and bindings in memory, beyond which the oldest grant nothing; and how many are read at once. */
export const rbacHistory = { endedVersionsMax: 200_000, readBatch: 64 } as const;
/** Permissions that a server has observed. One is forgotten after a pause that is longer than the longest usual watch. */
export const observedGrants = { countMax: 100_000, pauseMsMax: 65 * 60_000 } as const;
/** What a recorder finds after a gap is stored within this time. */
export const recordingGapSettleMs = 5_000;
/** Deletions of pods of one name that are read at once, to find that of a log's pod. */
export const deletionsReadAtOnce = 16;
export const tagsMax = 100;
/** The longest session ID or command name that a cause records. */
export const commandLengthMax = 64;

/** A kubelet's batch of container logs: 2 MiB of text at most, which JSON can make six times as long. */
export const logBatchBytesMax = 16 * 1024 * 1024;
export const logBatchChunksMax = 1_000;
/** Characters of a pod's labels that are stored with its logs. The longest labels are left out. */
export const logLabelsLengthMax = 4_096;
export const logQueriesPerUserMax = 32;
/** Log stores that receive each chunk. */
export const logCopies = 2;
/** Following stored logs: how long, how often the stores are asked, and how often the client hears that it is current. */
export const logFollowMs = 30 * 60_000;
export const logFollowPollMs = 500;
export const logHeartbeatMs = 15_000;
/** A reader's permission is checked again after this time. */
export const logPermissionMs = 5_000;
/** How long `pods/log` waits for a kubelet, and for that of a node that is not ready. */
export const kubeletLogMs = 30_000;
export const unreadyKubeletLogMs = 3_000;
/** Validity of the serving certificate that is generated in --cert-dir, as upstream. */
export const selfSignedValidMs = 365 * 24 * 3_600_000;
/** The audit event of a request that takes longer says where the time went. */
export const slowRequestMs = 500;
/** A watch's initial events are compressed in pieces of about this size. */
export const watchListPieceBytes = 64 * 1024;
/** How often the directories of admission manifests are read. */
export const admissionManifestsEveryMs = 2_000;
/** Timeout of a call to the external signer of tokens. */
export const signerTimeoutMs = 10_000;
/** The pause after a failed call for its keys. */
export const signerRetryMs = 1_000;
/** The pause between attempts to reach it, and how long the server waits for it before it fails to start. */
export const signerReconnectMs = 250;
export const signerStartWaitMs = 60_000;
/** Minimum interval between the fetches of its keys that tokens with an unknown key cause. */
export const signerKeysEveryMs = 1_000;
