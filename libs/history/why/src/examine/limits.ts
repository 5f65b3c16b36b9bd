// The bounds of one examination of a cluster. Whatever lies beyond one of them is reported as not known.

/** Lists that are open at a time. A cluster in trouble must not be burdened by the question what the trouble is. */
export const listsAtOnce = 2;
/** Requests for one object or one log that are open at a time. */
export const getsAtOnce = 4;
/** Objects in one page of a list. Larger pages cost more memory than they save time. */
export const pageObjects = 200;
/** Objects in one page of a resource whose objects can be a megabyte each. */
export const largePageObjects = 50;
/** Objects that are read of one list. */
export const listObjectsMax = 60_000;
/** Beyond this many objects of one resource in one namespace, a list replaces their gets. */
export const getsBeforeListMax = 24;
/** Beyond this many namespaces, one list of all namespaces replaces their reads. */
export const namespacesBeforeListMax = 8;
/** A resource is not asked for again after this many requests for it were forbidden, and none was allowed. */
export const forbiddenReadsMax = 12;
/** How often the model runs, each time with the objects that it missed before. */
export const roundsMax = 24;
/** No request for objects starts after this time. */
export const readingMsMax = 90_000;
/** The time for one page or object, with its whole body. */
export const answerMsMax = 30_000;
/** How often a request is sent while the server answers 429, and the longest wait in between. */
export const throttledAttemptsMax = 5;
export const throttledWaitMsMax = 5_000;
/** Logs that are read for a whole cluster, for a namespace or an object, and of a dump. */
export const clusterLogsMax = 64;
export const namespaceLogsMax = 256;
export const dumpLogsMax = 2_000;
/** How often logs are read. What the first ones say can make others worth reading. */
export const logRoundsMax = 2;
/** The time for one log. The API server waits much longer for a kubelet that has stopped. */
export const logMsMax = 4_000;
/** No request for a log starts after this time. */
export const logsMsMax = 8_000;
/** The server's clock replaces ours if they differ by more than this. Its `Date` header has whole seconds. */
export const clockSkewMsMax = 3_000;
/** Root causes for which the history is asked for the change behind them. */
export const historyQueriesMax = 12;
/** Characters of a log line that are sent along with such a query. */
export const saidLengthMax = 500;
/** Kinds that a sentence names. */
export const namedKindsMax = 6;

/** The different pieces of advice for one root cause. */
export const advicesMax = 3;
