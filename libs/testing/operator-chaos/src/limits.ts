// Bounds and timings. Unless it says otherwise, a time counts only while nothing waits for a CPU: see `run/pace.ts`.

/** At least; each worker makes one. */
export const undisturbedRuns = 4;
/** Further undisturbed runs that check whether a difference also occurs without faults. */
export const controlRuns = 2;
/** Runs in which a shrunk set of faults may show its difference again. */
export const confirmAttemptsMax = 3;
/** Searches of one seed, whose earlier ones were too impatient. */
export const seedAttemptsMax = 3;
/** Of a seed that combines faults. */
export const combinedFaultsMax = 4;
/** The default number of seeds, after those that inject each single fault. */
export const combinedSeeds = 25;
/** A shorter random value can occur within another by coincidence. */
export const copiedValueLengthMin = 8;

/** Between two looks at the cluster. */
export const tickMs = 50;
/** The same, after `slowTickAfterMs` in which nothing happened. */
export const slowTickMs = 250;
export const slowTickAfterMs = 1_000;
/** Looks at the known threads between two searches for new ones. */
export const samplesPerScan = 5;
/** For which the expected state must last. */
export const matchMs = 50;
/** The least time that the operator gets to react. controller-runtime looks every 100 ms whether it can start. */
export const reactionMsMin = 250;
/** After which a run of the search is suspected. Only a confirmation waits for `--patience`. */
export const suspicionMs = 1_500;
/** A time that the operator writes is taken for that of a retry if it is at most this far ahead, in wall time. */
export const announcedMsMax = 600_000;
/** One wait is prolonged for this many announced retries, each until this long after its time. */
export const announcedRetriesMax = 2;
export const retryGraceMs = 5_000;
/** Some operators never stop writing. A wait for quiet then gives up, this many times its length later. */
export const restlessFactor = 10;
export const restlessMsMax = 10_000;
/** For an operator to list again after a 410. client-go waits up to 1.6 s the first time. */
export const relistMsMax = 10_000;
/** For an operator to send its first request. */
export const startMsMax = 60_000;
/** Before an operator that has exited is started again. It doubles each time. */
export const restartMsMin = 100;
export const restartMsMax = 2_000;
/** In an undisturbed run. */
export const exitsMax = 3;
/** Wall time of one wait, besides its own length. A machine that takes longer is too busy for any verdict. */
export const starvedMsMax = 600_000;

/** Above the API server's own limit, so that it gives the answer. */
export const requestBytesMax = 16 * 1024 * 1024;
export const stepsMax = 200;
export const logTailLines = 15;
