// Single and continuous backups of a cluster: their formats, directories and S3, retention, and reading them back.
export { isArchiveFile } from "./archive.ts";
export { isArchiveHead } from "./encryption.ts";
export { fileError } from "./errors.ts";
export { fetchBackup } from "./fetch-backup.ts";
export {
  type BackupLocation,
  backupSourceFlags,
  ensureDirectory,
  openStorage,
  parseLocation,
  s3Flags,
} from "./location.ts";
export type { BackupManifest } from "./manifest.ts";
export { formatName, machineTag } from "./names.ts";
export { readPassphrase } from "./passphrase.ts";
export { bucketWarnings } from "./s3-bucket.ts";
export {
  applyRetention,
  type BackupContents,
  type BackupOrigin,
  nextName,
  probeStorage,
  saveBackup,
} from "./save-backup.ts";
export { type BackupStorage, listBackups } from "./storage.ts";
export {
  fetchContinuous,
  fetchSource,
  type FetchedSource,
  findContinuous,
  type SourceRequest,
} from "./fetch-source.ts";
export type { Moment } from "./continuous/choose-revision.ts";
export {
  ContinuousBackup,
  type ContinuousBackupOptions,
  type ContinuousStatus,
} from "./continuous/continuous-backup.ts";
export { beginBackup } from "./continuous/begin.ts";
export { lateMemberOf, memberToken, restoredTagKeys } from "./continuous/restored-member.ts";
export type { RestorePoint } from "./continuous/fetch-point.ts";
export { summarize, type TimelineSummary, type Verification, verifyFiles } from "./continuous/inspect.ts";
export { keepMsMin, processLimits } from "./continuous/limits.ts";
export { storeTag } from "./continuous/names.ts";
export { listFiles } from "./continuous/repository.ts";
export { requireOwnLocation } from "./continuous/resume.ts";
export { type ContinuousSettings, openRepository } from "./continuous/settings.ts";
export { reportProgress, type StoreLog, storeLogOver } from "./continuous/store-log.ts";
