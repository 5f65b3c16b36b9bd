// Limits on the index, and on the work and the size of one answer.

/** The index's memory, unless the caller names another limit. */
export const indexBytesDefault = 512 * 1024 * 1024;
/** The index is rebuilt if the store's history has grown backwards by this share. Members differ by less. */
export const reachGainMin = 0.1;

/** A request fails beyond these: objects read and authorization decisions, their size, and rows of the index visited. */
export const requestWorkMax = 100_000;
export const requestBytesMax = 512 * 1024 * 1024;
export const requestRowsMax = 10_000_000;
/** Namespaces that are searched for those in which a caller has rights. */
export const namespacesMax = 20_000;

/** Items on a page, if the caller names no limit, and at most. */
export const pageItemsDefault = 100;
export const pageItemsMax = 1_000;
/** A page ends early, with a continue token, once this many changes were read or objects authorized. */
export const pageReadsMax = 4_000;
/** Or once this many rows of the index were examined. */
export const pageRowsMax = 250_000;
/** A page of objects or patches also ends once its objects have this size. */
export const pageBytesMax = 16 * 1024 * 1024;
/** Changes that are read from the store at once. */
export const readBatch = 64;

/** A Secret's earlier versions whose values are looked for in its labels and annotations. */
export const secretVersionsMax = 8;

/** Links followed from a change towards its first cause, and how many of them an answer shows. */
export const causeLinksMax = 10_000;
export const causesShownMax = 12;
/** Effects of one change that are read, earliest first. */
export const effectsMax = 300;
/** An object's latest changes that `why` reads. */
export const ownChangesMax = 40;

/** A write without a stated cause is attributed to a change at most this long before it, and this many rows. */
export const inferenceWindowMs = 5 * 60_000;
export const inferenceRowsMax = 50_000;
export const inferenceCandidatesMax = 100;

/** A GitOps application's latest changes among which a change is placed, and how many of them one search reads. */
export const gitOpsRowsMax = 50_000;
export const gitOpsReadsMax = 64;
/** Applications above the one that made a change, and those that are searched for one with a given name. */
export const gitOpsDepthMax = 2;
export const gitOpsApplicationsMax = 2_000;
/** Objects of an inventory whose last change by the application `why` lists, and how far back it looks in each. */
export const gitOpsInventoryMax = 50;
export const gitOpsObjectChangesMax = 5;

/** `blame` reads this many changes one by one, and bisects the older ones. */
export const blameExactMax = 256;

/** The longest pause between two requests of one command. `kubectl drain` waits between evictions. */
export const commandGapMs = 30 * 60_000;
/** Objects in one undo. */
export const undoObjectsMax = 5_000;

/** Related objects that `why` and undo list for one owner. */
export const relatedObjectsMax = 500;

/** The search for copies of erased values. Beyond a limit, the answer says that it is incomplete. */
export const copySearch = {
  /** Shorter values, such as `true` or `admin`, are found everywhere. */
  valueLengthMin: 6,
  valuesMax: 64,
  copiesMax: 100,
  rowsMax: 2_000_000,
  readsMax: 30_000,
  bytesMax: 64 * 1024 * 1024,
} as const;
