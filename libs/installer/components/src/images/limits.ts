// Limits of loaded images.

/** Between two reads of the catalog by a node. */
export const syncEveryMs = 4_000;
/** Between two checks that the runtime still has the images, when nothing has changed. */
export const recheckEveryMs = 120_000;
/** Before a failed import is tried again. */
export const retryEveryMs = 20_000;
export const importTimeoutMs = 20 * 60_000;
/** More are rejected. The catalog is one ConfigMap, and each node reports on every archive. */
export const archivesMax = 200;
/** Characters of an error in a node's report. */
export const problemLengthMax = 300;
/** An archive that is not in the catalog may be one that is being loaded. */
export const unlistedKeptMs = 10 * 60_000;
/** Members of a tar file, the bytes of a member's extended header, and those of a manifest (containerd's limit). */
export const tarMembersMax = 100_000;
export const tarNameBytesMax = 64 * 1024;
export const documentBytesMax = 20 * 1024 * 1024;
/** Indexes within indexes. */
export const indexDepthMax = 2;
export const readPieceBytes = 1024 * 1024;
