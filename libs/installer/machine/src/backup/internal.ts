// What the `keelson` command needs of a machine's backups. No release promises these names.
export { clusterPassphrase, defaultBackupDirectory } from "./default-schedule.ts";
export { makeRoom, sharedDisk } from "./disk-room.ts";
export { backupOfPreviousStore, previousManifest, previousStores } from "./previous-stores.ts";
export { newBackupPassphrase } from "../pki/shared-keys.ts";
