// The API server's public interface: its configuration and its service.
export type { ApiserverConfig } from "./config.ts";
export { apiserverHelp, parseApiserverConfig } from "./config.ts";
export type { WatchCache } from "./cache/watch-cache.ts";
export type { InMemoryServer, StoredChange } from "./in-memory/in-memory-server.ts";
export { createInMemoryServer } from "./in-memory/in-memory-server.ts";
export { createMemoryStore } from "./in-memory/memory-store.ts";
export { taggedRevision } from "./history/tags.ts";
export type { RecordedWorld } from "./recorded/offline-server.ts";
export { createBackupServer, createRecordedServer } from "./recorded/offline-server.ts";
export type { RecordingSource } from "./recorded/recording-server.ts";
export { createRecordingServer } from "./recorded/recording-server.ts";
export type { Recording } from "./recorded/recorded-store.ts";
export type { ApiserverService } from "./service.ts";
export { createApiserverService } from "./service.ts";
export type { LocalStore, TokenKeys } from "./world.ts";
