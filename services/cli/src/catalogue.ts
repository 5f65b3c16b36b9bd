// All sub-commands of `keelson`, in the order in which `keelson --help` lists them.
import type { Command } from "./command.ts";
import { atCommand } from "./commands/at.ts";
import { backupExtractCommand, backupListCommand } from "./commands/backup-read.ts";
import { backupScheduleCommand } from "./commands/backup-schedule.ts";
import { backupCommand } from "./commands/backup.ts";
import { certificateKeyCommand, certsCheckCommand, certsRenewCommand } from "./commands/certs.ts";
import { certsRotateCommand } from "./commands/certs-rotate.ts";
import { chaosCommand } from "./commands/chaos.ts";
import { completionCommand } from "./commands/completion.ts";
import { kubeconfigCommands } from "./commands/kubeconfig.ts";
import { initCommand } from "./commands/machine/init.ts";
import { joinCommand } from "./commands/machine/join.ts";
import { leaveCommand, machineRunCommand, resetCommand } from "./commands/machine/machine.ts";
import { reconfigureCommand } from "./commands/machine/reconfigure.ts";
import { tokenCreateCommand, tokenDeleteCommand, tokenListCommand } from "./commands/machine/token.ts";
import { upgradeCommand } from "./commands/machine/upgrade.ts";
import { memberReplaceCommand } from "./commands/member-replace.ts";
import { nodeCommands } from "./commands/node.ts";
import { restoreCommand } from "./commands/restore.ts";
import { downCommand, processCommands, statusCommand } from "./commands/running.ts";
import { snapshotRestoreCommand, snapshotStatusCommand } from "./commands/snapshot.ts";
import { etcdctlCommand, kubectlCommand } from "./commands/tools.ts";
import { storeUpCommand, upCommand } from "./commands/up.ts";
import { whyCommand } from "./commands/why.ts";

export const commands: readonly Command[] = [
  upCommand,
  downCommand,
  statusCommand,
  ...processCommands,
  ...nodeCommands,
  whyCommand,
  atCommand,
  kubectlCommand,
  etcdctlCommand,
  // The first match wins, so these come before `backup`.
  backupListCommand,
  backupScheduleCommand,
  backupExtractCommand,
  backupCommand,
  restoreCommand,
  certsCheckCommand,
  certsRenewCommand,
  certsRotateCommand,
  certificateKeyCommand,
  ...kubeconfigCommands,
  initCommand,
  joinCommand,
  leaveCommand,
  resetCommand,
  upgradeCommand,
  reconfigureCommand,
  tokenCreateCommand,
  tokenListCommand,
  tokenDeleteCommand,
  machineRunCommand,
  storeUpCommand,
  chaosCommand,
  snapshotStatusCommand,
  snapshotRestoreCommand,
  memberReplaceCommand,
  completionCommand(() => commands),
];
