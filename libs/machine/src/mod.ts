// A machine of a cluster on several: made by `keelson init` or `keelson join`, kept by `keelson machine run`.
export { type RunningMachine, runMachine } from "./agent/run-machine.ts";
export { type JoinToken, newJoinToken, parseJoinToken, textOfToken, tokenSecret, tokenType } from "./api/join-token.ts";
export { newCertificateKey, sharedSecret } from "./api/shared-secrets.ts";
export { put, refused, withAdmin } from "./api/api-access.ts";
export { machineFiles, type MachineFiles } from "./files.ts";
export { packagedFolder, packagedUnit, packagedUnitText } from "./host/systemd-unit.ts";
export { initCluster, type InitRequest, initPhases, initRequest, joinLines, type Phase } from "./init/init-cluster.ts";
export { joinCluster, joinRequest } from "./join/join-cluster.ts";
export { leaveCluster, resetMachine } from "./leave/leave-cluster.ts";
export { ensureShared } from "./pki/authorities.ts";
export { machineCertificates } from "./pki/all-certificates.ts";
export { goOnAlone, type Restored, restoreMachine } from "./restore/restore-machine.ts";
export { reconfigureMachine, upgradeMachine } from "./upgrade/upgrade-machine.ts";
export { initFlags, joinFlags, newMachineFlags, rootFlag } from "./settings/flags.ts";
export { changeFlags, reconfigured, reconfigureFlags } from "./settings/reconfiguration.ts";
export { loadSettings, type MachineSettings } from "./settings/machine-settings.ts";
export { machineOf, readRequest } from "./settings/read-request.ts";
