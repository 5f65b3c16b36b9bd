// Every background task of a machine's agent.
import { runScheduledBackups } from "../backup/backup-task.ts";
import { holdFloatingIp } from "../floating-ip/floating-ip-task.ts";
import { keepPodsForwarded } from "../host/pod-forwarding.ts";
import { keepCertificatesRenewed } from "../pki/renewal-task.ts";
import { publishMachineReport } from "../status/report-task.ts";
import type { AgentTask } from "./task.ts";

export const agentTasks: readonly AgentTask[] = [
  keepCertificatesRenewed,
  keepPodsForwarded,
  holdFloatingIp,
  runScheduledBackups,
  publishMachineReport,
];
