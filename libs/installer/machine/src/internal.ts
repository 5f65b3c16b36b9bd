// Names that only Keelson's own packages use. No release promises them.
export {
  type ClusterProcess,
  type ControlPlaneProcesses,
  controlPlaneProcesses,
  type ProcessSurvey,
} from "./rollout/control-plane-processes.ts";
export { type ElectedKind, electedKinds, holdMsMax } from "./rollout/process-orders.ts";
export { takeOver } from "./restore/restore-machine.ts";
export { checkStoredObjects, type ClusterCheck, flagFileProblems } from "./flag-files/check-contents.ts";
export { type Rehearsal, rehearseTakeover } from "./restore/rehearse-takeover.ts";
export { storedObjects } from "./store/stored-objects.ts";
export { backupPassphraseFile, keyringTextOf } from "./pki/shared-keys.ts";
export { withMachineEncryption } from "./encryption/rotate-key.ts";
export { checkUnpackedRelease } from "./upgrade/check-upgrade.ts";
