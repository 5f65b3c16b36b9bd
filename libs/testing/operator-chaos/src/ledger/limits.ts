// Sizes and limits of the ledger's traffic.

/** The writers that compete for the objects of one workload. */
export const writersPerWorkload = 3;
/** The writers stop after this many writes, because each is kept in memory until it is judged. */
export const requestsMax = 200_000;
/** A step of a workload's preparation is tried this often, with this pause. Then the start fails. */
export const prepareAttemptsMax = 150;
export const preparePauseMs = 200;
/** The changes on one page of the history API. */
export const changesPerPage = 1_000;
