// A machine of a multi-machine cluster: set up by `keelson init` or `keelson join`, and run by `keelson machine run`.
export { type RunningMachine, runMachine } from "./agent/run-machine.ts";
export { newJoinToken, parseJoinToken, textOfToken, tokenType } from "./api/join-token.ts";
export { newCertificateKey } from "./api/shared-secrets.ts";
export { createToken, deleteTokens } from "./api/token-operations.ts";
export { apiOf, installerKubeconfig, refused, withAdmin } from "./api/api-access.ts";
export { checkBackedUpFiles } from "./backup/check-manifest.ts";
export { backupEveryMsMin } from "./backup/limits.ts";
export { machineManifest } from "./backup/manifest.ts";
export { type BackupSchedule, type RunRecord, withScheduleStore } from "./backup/schedule-store.ts";
export { awaitDataMounts } from "./data-directory/data-mounts.ts";
export { machineFiles, type MachineFiles } from "./files.ts";
export { encryptionFlag } from "./flag-files/file-flags.ts";
export { digestsOf, type FlagFile } from "./flag-files/find-files.ts";
export { packagedFolder, packagedUnit, packagedUnitText } from "./host/systemd-unit.ts";
export { initCluster, type InitRequest, initPhases, initRequest, joinLines } from "./init/init-cluster.ts";
export { joinCluster, joinRequest } from "./join/join-cluster.ts";
export { leaveCluster, resetMachine } from "./leave/leave-cluster.ts";
export { backupPassphraseFile, ensureShared, keyringTextOf } from "./pki/shared-keys.ts";
export { adminConfName } from "./credentials/bindings.ts";
export { grantAdmins } from "./credentials/grant-admins.ts";
export { createKubeconfig, listCredentials, revokeCredential } from "./credentials/user-kubeconfigs.ts";
export { rotateMachineCas } from "./rotation/coordinator.ts";
export { machineCertificates } from "./rotation/all-certificates.ts";
export { type BackupOrigin, goOnAlone, type Restored, restoreMachine, takeOver } from "./restore/restore-machine.ts";
export { reconfigureMachine, upgradeMachine } from "./upgrade/upgrade-machine.ts";
export { handOverAgent } from "./releases/selection.ts";
export { filesToDistribute } from "./rollout/files-for-machine.ts";
export { withFlags } from "./rollout/flags-for-machine.ts";
export { applyChangeRequest } from "./rollout/change-requests.ts";
export { restoreRelease } from "./rollout/restore-release.ts";
export { rolloutPorts } from "./rollout/rollout-ports.ts";
export { type VerifiedPackage, verifyPackages } from "./rollout/verify-packages.ts";
export { initFlags, joinFlags, newMachineFlags, rootFlag } from "./request/flags.ts";
export { changeFlags, reconfigured, reconfigureFlags, withExtraArgs } from "./request/reconfiguration.ts";
export { findSettings, loadSettings, type MachineSettings } from "./settings/machine-settings.ts";
export { machineOf, readRequest } from "./request/read-request.ts";
export type { ClusterStatus, MachineStatus, QuorumStatus } from "./status/cluster-status.ts";
export { machineAt, readOwnStatus } from "./status/own-status.ts";
export type { Problem } from "./problem.ts";
export { changeNotificationSettings, readNotificationSettings } from "./problems/notification-settings.ts";
export { readClusterStatus } from "./status/read-status.ts";
export {
  type ClusterProcess,
  type ControlPlaneProcesses,
  controlPlaneProcesses,
  type ProcessSurvey,
} from "./rollout/control-plane-processes.ts";
export { type ElectedKind, electedKinds, holdMsMax } from "./rollout/process-requests.ts";
export { checkStoredObjects, type ClusterCheck, flagFileProblems } from "./flag-files/check-contents.ts";
export { type Rehearsal, rehearseTakeover } from "./restore/rehearse-takeover.ts";
export { storedObjects } from "./store/stored-objects.ts";
export { withMachineEncryption } from "./encryption/rotate-key.ts";
export { checkUnpackedRelease } from "./upgrade/check-upgrade.ts";
