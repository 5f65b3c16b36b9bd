// Names that only Keelson's own packages use. No release promises them.
export { quietMsDefault } from "./import/limits.ts";
export { importClient, type ImportService, type ImportStatus } from "./import/protocol.ts";
export { type ImportOptions, runImport } from "./import/run-import.ts";
export { parseUrls } from "./urls.ts";
export { readProgress } from "./replica/lag.ts";
export { recoveryRevisionBump } from "./limits.ts";
export { applyWholeLog } from "./recovery/stopped-member.ts";
export { openState } from "./member/open-state.ts";
