// The API server's public interface: its configuration and its service.
export type { ApiserverConfig, ApiserverConfigResult } from "./config.ts";
export { apiserverHelp, parseApiserverConfig } from "./config.ts";
export type { WatchCache } from "./cache/watch-cache.ts";
export type { RecordedWorld } from "./recorded/recorded-server.ts";
export { createBackupServer, createRecordedServer } from "./recorded/recorded-server.ts";
export type { Recording } from "./recorded/recorded-store.ts";
export type { ApiserverSecrets, ApiserverService } from "./service.ts";
export { createApiserverService } from "./service.ts";
export type { ApiserverWorld, TokenKeys } from "./world.ts";
