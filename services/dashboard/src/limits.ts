// Limits on what one browser can make the dashboard's server hold or do.

/** Open browser tabs, of all users. */
export const socketsMax = 500;
/** Operations that one tab runs at a time. */
export const operationsMax = 64;
/** One message from a browser: two versions of the largest object, as YAML. */
export const messageBytesMax = 8 * 1024 * 1024;
/** An operation waits while this much is unsent to its browser. */
export const unsentBytesMax = 1024 * 1024;
/** A connection must authenticate within this time. */
export const helloTimeoutMs = 10_000;
/** The body of a sign-in request. */
export const signInBytesMax = 64 * 1024;

/** Rows that a browser can ask for at once. */
export const windowRowsMax = 300;
/** Rows in the tables of one user. */
export const cachedRowsMax = 400_000;
/** The first page of a list is small, so that it shows soon. */
export const firstPageRows = 200;
export const pageRows = 2_000;
/** A table that nobody looks at is kept this long. */
export const tableIdleMs = 60_000;
/** A watch is authorized again after this time. */
export const watchSeconds = 240;

export const requestTimeoutMs = 30_000;
export const retryMs = 1_000;
/** The longest pause before a view or a table that has failed starts again. */
export const restartPauseMsMax = 4_000;
/** The cluster and its recorder are checked this often. /readyz itself waits two seconds for a quorum. */
export const probeIntervalMs = 1_000;
export const probeTimeoutMs = 5_000;
/** A view whose next result takes longer says that it is out of date. */
export const overdueMs = 10_000;
/** A request waits this long for a tab's new token. A tab is asked again after the pause, and closed after the maximum. */
export const renewalWaitMs = 8_000;
export const renewalPauseMs = 2_000;
export const rejectedMsMax = 120_000;

/** Root causes that a page shows, and the objects that it names as broken by one. */
export const problemsShownMax = 40;
export const effectsShownMax = 6;
/** Examinations at a time, for all users together. Further ones wait, and a user has one at most. */
export const examinationsMax = 3;
/** A scope with more pods is not examined whole, but only in this many of its namespaces. */
export const examinedPodsMax = 20_000;
export const examinedNamespacesMax = 5;
/** The pause between two examinations is at least this long, and this many times as long as the last one took. */
export const reexamination = {
  changed: { pauseMsMin: 1_500, pauseFactor: 3 },
  quiet: { pauseMsMin: 10_000, pauseFactor: 10 },
} as const;
/** Entries of the feed of changes. */
export const changesMax = 1_000;
/** Changes on the first pages and on later ones, and the pages that are read for each hundred commands. */
export const commandPages = { firstItems: 100, items: 1_000, perHundredMax: 14 } as const;
/** A workload's latest rollouts, among which one that worked is looked for. */
export const rolloutsSearchedMax = 10;
/** Namespaces that are tried for a user who may not read all of them. */
export const homeCandidatesMax = 100;
/** Objects that the command palette lists, and the custom kinds that it searches. */
export const searchResultsMax = 20;
export const searchedCustomKindsMax = 20;
/** Objects of one kind at the start of a timeline, changes read for it, and its rows. */
export const timelineObjectsMax = 500;
export const timelineRecordsMax = 20_000;
export const timelineRowsMax = 1_000;
/** Related objects that are listed by name. */
export const relativesMax = 200;
/** Rows of one section of a summary, the length of one value in it, and the objects that are listed for it. */
export const detailRowsMax = 300;
export const detailTextLengthMax = 4_000;
export const detailObjectsMax = 2_000;
/** Pages that a view reads to fill a list of the latest changes or Events. A busy cluster's pages can be empty. */
export const latestPagesMax = 10;
/** Log lines that a browser keeps. */
export const logLinesMax = 5_000;
/** Log lines at first, and on each earlier page. */
export const logPageLines = 1_000;
/** Containers whose logs are read from kubelets for one view. */
export const logStreamsMax = 20;
/** The command that ends a terminal's processes. */
export const hangUpTimeoutMs = 5_000;
/** An open preview is computed again this often. */
export const previewIntervalMs = 1_500;
/** A running action reports its progress this often. */
export const progressIntervalMs = 200;
/** An action plans again this many times, if writes that do not matter to it keep getting in between. */
export const planAttemptsMax = 10;
/** A drain or a deletion stops waiting after this time. */
export const actionWaitMsMax = 3_600_000;
/** Between two attempts to evict a pod. */
export const evictionPauseMs = 2_000;
/** Remarks in the message that follows an action. */
export const remarksMax = 5;
/** The reason that a user gives for an action. */
export const reasonLengthMax = 200;
/** A response of the identity provider (bytes). */
export const providerResponseBytesMax = 1024 * 1024;
/** One simulation of an action, in a child process. Beyond these the dialog says that it has no result. */
export const simulationLimits = { objectsMax: 50_000, heapMbMax: 1_024, timeoutMs: 90_000 } as const;
/** Simulations at a time, for all users together. Further ones wait, and a user has one at most. */
export const simulationsMax = 2;
