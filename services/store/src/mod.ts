// The store as a service: what `main.ts` and the simulator start.
export type { EventLogConfig, StoreConfig, StoreConfigResult } from "./config.ts";
export { parseStoreConfig, storeHelp } from "./config.ts";
export type { AutoCompactionPolicy as AutoCompaction } from "./member/auto-compaction.ts";
export type { StoreWorld } from "./world.ts";
export { createStoreService } from "./service.ts";
export type { ClusterEntry } from "./urls.ts";
export { parseInitialCluster } from "./urls.ts";
export { databaseVersion } from "./version.ts";
