// Limits of what `keelson mcp` takes and answers.

/** The text of an answer is cut at this size, counted in JSON. With its frame, the whole result stays under 8 KB. */
export const answerBytesMax = 7_000;
/** The plan of an undo may be longer, because it can be applied only if it was shown whole. */
export const undoPlanBytesMax = 30_000;
/** A command's remarks, such as the gaps of a recording, may take this part of an answer before its result does. */
export const remarksBytesMax = 2_000;
/** A longer line is cut, so that one value cannot crowd out the others. */
export const lineCharsMax = 1_000;

/** A longer name, selector or time is rejected. */
export const argumentCharsMax = 500;
/** Longer manifests are rejected. */
export const manifestsCharsMax = 2_000_000;
/** A plan may name this many objects or nodes. */
export const planTargetsMax = 100;
/** `log` lists at most this many changes. */
export const changesMax = 100;
/** Calls run one after another. One that finds this many ahead of it is rejected. */
export const waitingCallsMax = 16;

/** A simulation that exceeds one of these fails, and the server goes on. */
export const simulationLimits = { objectsMax: 200_000, heapMbMax: 2_048, timeoutMs: 120_000 } as const;

/** A plan of an undo can be applied for this long after it was shown. */
export const shownPlanMsMax = 600_000;
/** The oldest shown plan is forgotten when there are more than this many. */
export const shownPlansMax = 16;
/** An undo waits this long for the intended state. Clients commonly give up on a call after 60 s. */
export const undoWaitSeconds = 30;
