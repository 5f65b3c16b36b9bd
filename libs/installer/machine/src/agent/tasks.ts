// Every background task of a machine's agent.
import { discardJoinToken } from "../access/bootstrap-kubeconfig.ts";
import { keepClusterAccess } from "../access/cluster-access.ts";
import { keepNetworkCredentials } from "../access/network-credentials.ts";
import { reportBackupPlace } from "../backup/backup-place-task.ts";
import { encryptPreviousStores, runContinuousBackup, runScheduledBackups } from "../backup/backup-task.ts";
import { keepBackupInventory } from "../backup/inventory-task.ts";
import { keepDnsScaled } from "../dns/dns-task.ts";
import { keepSecretsEncrypted } from "../encryption/encryption-task.ts";
import { reportKubeletConfig } from "../flag-files/kubelet-config.ts";
import { holdFloatingIp } from "../floating-ip/floating-ip-task.ts";
import { removeDisabledParts } from "../host/disabled-parts.ts";
import { keepPodsForwarded } from "../host/pod-forwarding.ts";
import { protectMachine } from "../host/protection.ts";
import { trackProblems } from "../problems/tracker-task.ts";
import { publishCrossSignedCas } from "../rollout/cross-signed-cas.ts";
import { finishOwnReboot } from "../rollout/finish-reboot-task.ts";
import { serveRollouts } from "../rollout/serve-task.ts";
import { keepCertificatesRenewed } from "../rotation/renewal-task.ts";
import { deliverCertificates } from "../store-only/deliver-task.ts";
import { installDeliveries } from "../store-only/install-task.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { keepCheckingStandby } from "../standby/checks-task.ts";
import { followFlagFiles } from "../standby/follow-files-task.ts";
import { keepChecking } from "../status/checks-task.ts";
import { compareFlagFiles } from "../status/flag-files-task.ts";
import { publishMachineReport } from "../status/report-task.ts";
import type { AgentTask } from "../task.ts";
import { recordPeers } from "./data-directory-task.ts";
import { keepImages } from "./images-task.ts";
import { applyManifests } from "./manifests-task.ts";
import { promoteWhenReady } from "./promotion-task.ts";

export function tasksOf({ role, isStandby = false }: MachineSettings): readonly AgentTask[] {
  if (isStandby) return [...nodeTasks.filter((task) => !activeControlPlaneTasks.includes(task)), ...standbyTasks];
  return role === "store" ? storeOnlyTasks : nodeTasks;
}

/** A standby leaves these to the control planes that serve the cluster. */
const activeControlPlaneTasks: readonly AgentTask[] = [
  promoteWhenReady,
  deliverCertificates,
  keepClusterAccess,
  holdFloatingIp,
  runScheduledBackups,
  runContinuousBackup,
  reportBackupPlace,
  encryptPreviousStores,
  keepDnsScaled,
  trackProblems,
];

const standbyTasks: readonly AgentTask[] = [followFlagFiles, keepCheckingStandby];

const storeOnlyTasks: readonly AgentTask[] = [
  promoteWhenReady,
  recordPeers,
  installDeliveries,
  serveRollouts,
  keepChecking,
  compareFlagFiles,
  publishMachineReport,
];

const nodeTasks: readonly AgentTask[] = [
  protectMachine,
  promoteWhenReady,
  recordPeers,
  keepCertificatesRenewed,
  deliverCertificates,
  keepClusterAccess,
  keepNetworkCredentials,
  keepSecretsEncrypted,
  discardJoinToken,
  removeDisabledParts,
  keepPodsForwarded,
  holdFloatingIp,
  runScheduledBackups,
  runContinuousBackup,
  reportBackupPlace,
  encryptPreviousStores,
  keepBackupInventory,
  applyManifests,
  keepDnsScaled,
  trackProblems,
  keepImages,
  reportKubeletConfig,
  serveRollouts,
  finishOwnReboot,
  publishCrossSignedCas,
  keepChecking,
  compareFlagFiles,
  publishMachineReport,
];
