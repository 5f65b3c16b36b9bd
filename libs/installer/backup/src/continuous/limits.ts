// Intervals and bounds of a continuous backup.

/** From the start of one segment's upload to the next. The rest of the promised second is for the upload. */
export const shipEveryMs = 400;
/** In S3, where each request is paid for, revisions that only renew leases wait this long for company. */
export const heartbeatDelayMs = 10_000;
/** Of values in one segment that is shipped. A backlog is sent in segments of this size, without a pause. */
export const readBytesMax = 4 * 1024 * 1024;
/** The longest pause after failures of the store or the location. */
export const retryMsMax = 2_000;
/** A member that does not answer within this time is left for another. Once all have failed, a read may take `slowCallMs`. */
export const quickCallMs = 500;
export const slowCallMs = 15_000;
/** Every so many reads, the members that are not read from get the progress too, for their metrics. */
export const progressEveryReads = 10;
export const snapshotMsMax = 3_600_000;
/** How often the cluster's keys are compared with those in the backup. */
export const manifestEveryMs = 5_000;
/** While the location is down, the shipper remembers when it first saw this many revisions. */
export const samplesMax = 4_096;

/** The command that sets a backup up ships for at most this long. */
export const beginMsMax = 120_000;
/** A revision whose time is known less exactly than this is marked, and a restore to a time near it asks. */
export const timeErrorMsMax = 5_000;
/** A change of the wall clock by more than this is recorded as a jump. */
export const clockJumpMs = 60_000;
export const clockJumpsMax = 100;
/** A restore may ask for a time this far after the backup's end, as a time in whole seconds does. */
export const endToleranceMs = 1_000;
/** How often a shipper looks whether another store has begun a timeline. In S3 each look is paid for. */
export const lookAroundMs = { free: 1_000, paid: 30_000 } as const;
/** Of the members' runs that a position or a file names. */
export const runIdsMax = 8;
/** The last files of this many shippers are compared with the store. */
export const writersComparedMax = 8;
/** Reads after which a shipper with several endpoints has reached the leader. */
export const leaderSearchReadsMax = 7;
/** A standby leaves it to the leader's shipper for this long to prove that a timeline can go on. */
export const standbyPatienceMs = 36_000;

/** How often a standby looks whether the revisions of its previous look have arrived. Above `heartbeatDelayMs`. */
export const standbyCheckMs = 12_000;
/** A longer lag is a warning. A standby learns of progress only at its checks. */
export const lagWarningMs = { shipping: 10_000, standby: 40_000 } as const;
/** How long a gap or a damaged segment stays a warning. */
export const noticeMs = 24 * 3_600_000;

/** Merging, bases and retention. */
export const maintenanceEveryMs = 120_000;
export const maintenanceRetryMs = { min: 1_000, max: maintenanceEveryMs } as const;
/** This many segments of the first merge, an hour's worth, are merged again. */
export const mergedPerHour = 30;
/** Of values in one part of a merged segment. A part is encoded in one step, during which nothing is shipped. */
export const partBytesMax = 4 * 1024 * 1024;
/** A merged segment is closed at this size, after compression. */
export const mergedBytesMax = 16 * 1024 * 1024;
/** No segment or record is larger. It bounds the memory that reading one takes. */
export const objectBytesMax = 1024 * 1024 * 1024;
export const headerBytesMax = 64 * 1024 * 1024;
export const removalsAtOnce = 8;
/** A new base is taken at this age, or after this many revisions, which bounds the time of a restore. */
export const baseEveryMs = 24 * 3_600_000;
export const baseEveryRevisions = 2_000_000;
/** An upload that was begun longer ago belongs to a process that is gone. */
export const abandonedMs = 2 * snapshotMsMax;
export const keepMsMin = 3_600_000;
/** Each round of maintenance may read this much of older files again, and a file counts as at least `fileBytesMin`. */
export const rereadLimits = { bytesPerRound: 2 * 1024 * 1024, fileBytesMin: 512 * 1024 } as const;
/** The running backup tries to decrypt this many Secrets. */
export const sampledSecretsMax = 100;

/** Keys that stay derived. All files of a location normally share one. */
export const keysMax = 16;
export const cachedMetasMax = 512;
/** A timeline's record may lie behind this many legacy meta files. */
export const recordSearchMax = 8;
/** The newest meta file may be a stray one of another cluster. */
export const passphraseTriesMax = 3;
/** Of the files that one error names. */
export const namedProblemsMax = 5;
/** How often a reader lists the location again because a shipper merged the files that it was about to read. */
export const relistsMax = 100;
/** For a key whose lease had ended before the shipper read it. The store deleted that key moments later. */
export const endedLeaseTtlSeconds = 60;
/** A restore raises the revision by a multiple of this. */
export const restoreBump = 1_000_000_000;

export const processLimits = {
  /** After the settings could not be read, and after a process that ended at its start. */
  retryMs: 2_000,
  /** The process prints its status this often, and is missed after `silentMs`. */
  statusMs: 1_000,
  silentMs: 20_000,
  /** For the last revisions, at a stop. */
  stopMs: 3_000,
  /** A rotation of the CAs seals the settings again before this machine has the new key. */
  failedReadsMax: 15,
  errorCharsMax: 1_000,
} as const;
