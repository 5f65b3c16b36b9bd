// Backups of a cluster: the encrypted archive, directories and S3, names, retention, and reading one back.
export { type ArchiveOptions, isArchiveFile } from "./archive.ts";
export { fileError } from "./errors.ts";
export { fetchBackup, type FetchedBackup } from "./fetch-backup.ts";
export { type BackupLocation, backupSourceFlags, openStorage, parseLocation, s3Flags } from "./location.ts";
export type { BackupManifest } from "./manifest.ts";
export { formatName } from "./names.ts";
export { readPassphrase } from "./passphrase.ts";
export { applyRetention, type BackupOrigin, nextName, probeStorage, saveBackup } from "./save-backup.ts";
export { type BackupStorage, listBackups } from "./storage.ts";
