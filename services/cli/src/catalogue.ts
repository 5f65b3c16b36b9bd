// All sub-commands of `keelson`. help.ts sorts them into the sections of `keelson help --all`.
import type { Command } from "./command.ts";
import { backupContinuousCommand } from "./commands/backup-continuous.ts";
import { backupExtractCommand, backupListCommand } from "./commands/backup-read.ts";
import { backupScheduleCommand } from "./commands/backup-schedule.ts";
import { backupVerifyCommand } from "./commands/backup-verify.ts";
import { backupCommand } from "./commands/backup.ts";
import { certificateKeyCommand, certsCheckCommand, certsRenewCommand } from "./commands/certs.ts";
import { certsRotateCommand } from "./commands/certs-rotate.ts";
import { chaosCommand } from "./commands/chaos.ts";
import { chaosDrillCommand } from "./commands/chaos-drill.ts";
import { chaosOperatorCommand } from "./commands/chaos-operator.ts";
import { completionCommand } from "./commands/completion.ts";
import { crictlCommand } from "./commands/crictl.ts";
import { dashboardCommand } from "./commands/dashboard.ts";
import { encryptionRotateCommand } from "./commands/encryption-rotate.ts";
import { envtestCommand } from "./commands/envtest.ts";
import { feedCommand } from "./commands/feed.ts";
import { atCommand } from "./commands/history/at.ts";
import { blameCommand } from "./commands/history/blame.ts";
import { diffCommand } from "./commands/history/diff.ts";
import { eventsCommand } from "./commands/history/events.ts";
import { exportCommand } from "./commands/history/export.ts";
import { forgetCommand } from "./commands/history/forget.ts";
import { forkCommand } from "./commands/history/fork.ts";
import { incidentsCommand } from "./commands/history/incidents.ts";
import { logCommand } from "./commands/history/log.ts";
import { recordCommand, recordStatusCommand } from "./commands/history/record.ts";
import { replayCommand } from "./commands/history/replay.ts";
import { showCommand } from "./commands/history/show.ts";
import { tagCommand } from "./commands/history/tag.ts";
import { undoCommand } from "./commands/history/undo.ts";
import { whyCommand } from "./commands/history/why.ts";
import { kubeconfigCommands } from "./commands/kubeconfig.ts";
import { logsCommand } from "./commands/logs.ts";
import { machineApplyCommand } from "./commands/machine/apply.ts";
import { initCommand } from "./commands/machine/init.ts";
import { joinCommand } from "./commands/machine/join.ts";
import { leaveCommand, machineRunCommand, resetCommand } from "./commands/machine/machine.ts";
import { rebootCommand } from "./commands/machine/reboot.ts";
import { reconfigureCommand } from "./commands/machine/reconfigure.ts";
import { tokenCreateCommand, tokenDeleteCommand, tokenListCommand } from "./commands/machine/token.ts";
import { upgradeCommand } from "./commands/machine/upgrade.ts";
import { takeoverCommand } from "./commands/machine/takeover.ts";
import { mcpCommand } from "./commands/mcp.ts";
import { memberReplaceCommand } from "./commands/member-replace.ts";
import { imageCommands } from "./commands/image.ts";
import { nodeCommands } from "./commands/node.ts";
import { notifyCommand, notifyRulesCommand, notifyTestCommand } from "./commands/notify.ts";
import { planCommand } from "./commands/plan.ts";
import { relayDownCommand, relayUpCommand } from "./commands/relay-local.ts";
import { relayCommand } from "./commands/relay.ts";
import { restoreCommand } from "./commands/restore.ts";
import { downCommand, processCommands, statusCommand } from "./commands/running.ts";
import { snapshotRestoreCommand, snapshotStatusCommand } from "./commands/snapshot.ts";
import { storeBackupCommand } from "./commands/store-backup.ts";
import { storeImportCommand } from "./commands/store-import.ts";
import { storeImportStatusCommand, storeImportSwitchCommand } from "./commands/store-import-switch.ts";
import { replicaAddCommand, replicaStatusCommand } from "./commands/store-replica.ts";
import { testClusterCommands } from "./commands/test-cluster.ts";
import { etcdctlCommand, kubectlCommand } from "./commands/tools.ts";
import { storeUpCommand, upCommand } from "./commands/up.ts";

export const commands: readonly Command[] = [
  upCommand,
  downCommand,
  statusCommand,
  ...processCommands,
  ...nodeCommands,
  ...imageCommands,
  dashboardCommand,
  logCommand,
  showCommand,
  diffCommand,
  blameCommand,
  whyCommand,
  incidentsCommand,
  notifyTestCommand,
  notifyRulesCommand,
  notifyCommand,
  undoCommand,
  planCommand,
  mcpCommand,
  atCommand,
  replayCommand,
  forkCommand,
  eventsCommand,
  logsCommand,
  tagCommand,
  exportCommand,
  forgetCommand,
  recordStatusCommand,
  recordCommand,
  feedCommand,
  relayUpCommand,
  relayDownCommand,
  relayCommand,
  kubectlCommand,
  etcdctlCommand,
  crictlCommand,
  backupListCommand,
  backupScheduleCommand,
  backupContinuousCommand,
  backupVerifyCommand,
  backupExtractCommand,
  backupCommand,
  restoreCommand,
  takeoverCommand,
  certsCheckCommand,
  certsRenewCommand,
  certsRotateCommand,
  certificateKeyCommand,
  encryptionRotateCommand,
  ...kubeconfigCommands,
  initCommand,
  joinCommand,
  leaveCommand,
  resetCommand,
  upgradeCommand,
  reconfigureCommand,
  rebootCommand,
  tokenCreateCommand,
  tokenListCommand,
  tokenDeleteCommand,
  machineRunCommand,
  machineApplyCommand,
  storeUpCommand,
  envtestCommand,
  ...testClusterCommands,
  chaosDrillCommand,
  chaosOperatorCommand,
  chaosCommand,
  storeBackupCommand,
  storeImportStatusCommand,
  storeImportSwitchCommand,
  storeImportCommand,
  snapshotStatusCommand,
  snapshotRestoreCommand,
  memberReplaceCommand,
  replicaAddCommand,
  replicaStatusCommand,
  completionCommand(() => commands),
];
