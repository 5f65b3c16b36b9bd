// A cluster on one machine: the implementation of `keelson up`.
export { startCluster, type RunningCluster } from "./cluster.ts";
export { clearCluster } from "./up.ts";
export { restoreCluster } from "./restore.ts";
export { readLocalBackupSettings, writeLocalBackupSettings } from "./continuous-backup.ts";
export { createFork, freePortBase } from "./fork.ts";
export { localCertificates } from "./certificates.ts";
export { ensureClusterPki } from "./cluster-pki.ts";
export { rotateLocalCas } from "./rotate-cas.ts";
export { localRelayStream, requireRelayHost, startLocalRelay, stopLocalRelay } from "./local-relay.ts";
export { prepareDataDirectory } from "./data-directory.ts";
export { userEncryptionConfigOf } from "./encryption.ts";
export { missingPackages, whySimulated } from "./needs-of-host.ts";
export { packageRoot } from "./package-root.ts";
export { withLocalEncryption } from "./keep-encrypted.ts";
export { watchForwarding } from "./machines/machine-bridge.ts";
export { readLocalNotifications, writeLocalNotifications } from "./problems.ts";
