// Names that only Keelson's own packages use. No release promises them.
export { DuplicateFilter } from "./sessions/duplicate-filter.ts";
export { rebuildResponse } from "./sessions/txn-outcome.ts";
export { type ImportEnd, readDatabaseSettings, StateImport } from "./database/state-import.ts";
export { heldChunks, stateReplaced } from "./held-reads.ts";
export { isCopy } from "./copy/copy-frames.ts";
export { measureEventsInSteps } from "./watch-events.ts";
export { clockWaitMs, type Rebirth, recoveryRevision } from "./new-history.ts";
export { decodeProposal } from "./proposal.ts";
