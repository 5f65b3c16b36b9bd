// A machine's own backups and their passphrase, for the commands that read them.
export { clusterPassphrase, defaultBackupDirectory } from "./default-schedule.ts";
export { makeRoom, sharedDisk } from "./disk-room.ts";
export { backupOfPreviousStore, previousManifest, previousStores } from "./previous-stores.ts";
export { newBackupPassphrase } from "../pki/shared-keys.ts";
