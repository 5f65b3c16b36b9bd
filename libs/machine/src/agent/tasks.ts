// Every background task of a machine's agent.
import { runScheduledBackups } from "../backup/backup-task.ts";
import { keepCertificatesRenewed } from "../pki/renewal-task.ts";
import type { AgentTask } from "./task.ts";

export const agentTasks: readonly AgentTask[] = [keepCertificatesRenewed, runScheduledBackups];
