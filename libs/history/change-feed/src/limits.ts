// Limits of the change feed and its clients.

/** A page of a snapshot has at most this many objects. It also ends once they have about `pageValueBytesMax`. */
export const snapshotPageObjects = 250;
/** A page of changes ends with the revision that reaches one of these limits. */
export const pageChangesMax = 512;
export const pageValueBytesMax = 1024 * 1024;
/** A page reads this many changes before it knows how large they are. */
export const firstBatchChanges = 8;
/** A page covers at most this many revisions, however few of them are in the feed. */
export const pageRevisionsMax = 100_000;
/** The most pairs of a kind and a namespace in one feed. Each is authorized for each page. */
export const collectionsMax = 1_000;

/** A feed that has caught up reads at most this often, so that one read serves several writes. */
export const readIntervalMs = 5;
/** A feed without changes checks its store and its rights, and sends a bookmark, this often. */
export const bookmarkIntervalMs = 1_000;

/** A client reconnects if the server has sent nothing for this long. */
export const silenceMsMax = 15_000;
export const retryMinMs = 100;
export const retryMaxMs = 2_000;
