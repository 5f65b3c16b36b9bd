// Limits of the relay.

/** The relay stops reading its feed while this much is unacknowledged, so a backlog costs it no memory. */
export const unackedMessagesMax = 256;
export const unackedCharactersMax = 512 * 1024;

/** The headers of a message and the attributes of its CloudEvent take this much, without the names in them. */
export const envelopeBytesMax = 1_280;
/** A part of a large event needs this much besides its cursor and its content, and has at least this much content. */
export const partFieldsBytesMax = 128;
export const partBytesMin = 256;
/** A session remembers the last message under this many subject filters, and asks the stream for this many at once. */
export const chainFiltersMax = 50_000;
export const lookupsAtOnce = 8;
/** A key's subject has only as many of its directories as fit these limits. */
export const subjectDirectoriesMax = 8;
export const subjectDirectoryBytesMax = 64;

/** A feed without changes gets a bookmark this often, so that the stream's last cursor does not expire. */
export const storedBookmarkIntervalMs = 60_000;
/** The relay checks this often whether the stream still has every message since its latest reset. */
export const streamCheckIntervalMs = 2_000;
/** After repeating a snapshot, the relay pauses for a multiple of the time that it took, before it repeats another. */
export const refreshPauseFactor = 5;
/** While the stream is too small to hold these snapshots, the pause grows by up to this much, and the relay says so. */
export const smallStreamPauseMsMax = 10 * 60_000;
export const misfitsUntilReported = 3;

/** The source's revision is sampled this often for the lag, and this many samples are kept. */
export const lagSampleIntervalMs = 5_000;
export const lagSamplesMax = 1_000;
