// The store as a service: what `main.ts` and the simulator start.
export type { StoreConfig } from "./config.ts";
export { parseStoreConfig } from "./config.ts";
export type { StoreWorld } from "./world.ts";
export { createStoreService } from "./service.ts";
export { parseInitialCluster, parseUrls } from "./urls.ts";
export { databaseVersion } from "./version.ts";
export { quietMsDefault } from "./import/limits.ts";
export { importClient, type ImportService, type ImportStatus } from "./import/protocol.ts";
export { type ImportOptions, runImport } from "./import/run-import.ts";
export { readProgress } from "./replica/lag.ts";
export { recoveryRevisionBump } from "./limits.ts";
export { applyWholeLog } from "./recovery/stopped-member.ts";
export { openState } from "./member/open-state.ts";
