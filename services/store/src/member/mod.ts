// One assembled store member, for its service, the simulator and the tools that work on its files.
export type { BackupStatus } from "./backup-contract.ts";
export type { RestoreOptions } from "./backup-file.ts";
export { readBackupStatus, restoreBackup } from "./backup-file.ts";
export type { StoreIdentity } from "./store-identity.ts";
export { firstIdentity, identityFile } from "./store-identity.ts";
export { replacesMetadata } from "./replaces-metadata.ts";
export type { StoreNode } from "./store-node.ts";
export { startStoreNode } from "./store-node.ts";
