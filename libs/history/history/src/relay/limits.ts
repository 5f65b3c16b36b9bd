// Limits of the relay.

/** The relay stops reading its feed while this much is unacknowledged, so a backlog costs it no memory. */
export const unackedMessagesMax = 256;
export const unackedCharactersMax = 512 * 1024;

/** The part of NATS' `max_payload` that is left for headers. */
export const headerBytesMax = 1024;
/** A key's subject has only as many of its directories as fit these limits. */
export const subjectDirectoriesMax = 8;
export const subjectDirectoryBytesMax = 64;

/** A feed without changes gets a bookmark this often, so that the stream's last cursor does not expire. */
export const storedBookmarkIntervalMs = 60_000;
/** The relay checks this often whether the stream has lost its end or its snapshot. */
export const streamCheckIntervalMs = 10_000;
/** A snapshot is repeated at most this often, since a stream may be too small to hold one. */
export const refreshIntervalMs = 10 * 60_000;
