// A cluster on one machine: the implementation of `keelson up`.
export { startCluster, type RunningCluster, type StartHooks } from "./cluster.ts";
export {
  clearCluster,
  type ClusterOptions,
  parseStoreUp,
  parseUp,
  storeUpFlags,
  storeUpHelp,
  upFlags,
  upHelp,
  type UpParse,
  type UpRequest,
} from "./up.ts";
export { type MemberToRestore, restoreCluster } from "./restore.ts";
export { readLocalBackupSettings, writeLocalBackupSettings } from "./continuous-backup.ts";
export { createFork, freePortBase } from "./fork.ts";
export { localCertificates } from "./certificates.ts";
export { ensureClusterPki } from "./cluster-pki.ts";
export { rotateLocalCas } from "./rotate-cas.ts";
export * from "./deprecated.ts";
