// The rates and time limits of a drill.

/** With fewer members, the store has no quorum while one is dead. */
export const storeMembersMin = 3;
/** Each survey reads the metrics of every process, so it is repeated less often than a probe. */
export const surveyEveryMs = 250;
export const probeEveryMs = 25;
/** The mean pause of each of the ledger's writers. */
export const ledgerThinkMs = 200;
export const apiTimeoutMs = 15_000;
/** `--timeout` is an objective for recoveries. However strict it is, preparing and cleaning up get this long. */
export const housekeepingMsMin = 60_000;
export const urlEveryMs = 100;
export const urlTimeoutMs = 5_000;
/** The report counts the ledger's further findings. */
export const findingsShownMax = 10;
