// The agent's tasks for scheduled and continuous backups. Each backup runs in a separate process, because the agent's event loop also
// relays API traffic.
import { spawn } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { BackupProcess } from "@keelson/backup/process";
import { formatDuration } from "@keelson/base";
import { mainOf, ownModulesFlag } from "@keelson/supervisor";
import { repeat } from "../repeat.ts";
import { findSettings } from "../settings/machine-settings.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { defaultBackupDirectory } from "./default-schedule.ts";
import {
  cleanUpLimitMs,
  messageCharsMax,
  pollMs,
  previousStorePollMs,
  previousStoreRetryMs,
  runLimitMs,
} from "./limits.ts";
import { previousStores } from "./previous-stores.ts";
import { OwnScheduleStore } from "./schedule-store.ts";
import { BackupScheduler, type RunOutcome } from "./scheduler.ts";

const commandLine = mainOf("cli");

export function runScheduledBackups({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  const schedules = new OwnScheduleStore(files, settings.address);
  const scheduler = new BackupScheduler({
    machine: settings.name,
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    withStore: async (use) => {
      // A command that is rolled back must leave no backup behind, and a restore's must not replace a good one.
      const operation = findSettings(files.settings)?.operation;
      if (operation === undefined || operation.kind === "reconfigure") await schedules.call(use);
    },
    lacksDefaultBackup: () => {
      const directory = defaultBackupDirectory(files);
      return !existsSync(directory) || !readdirSync(directory).some((name) => name.endsWith("-scheduled.enc"));
    },
    run: (signal) => runBackupProcess(["schedule", "--run-now", "--data-dir", files.layout.dataDir], signal),
  });
  let isStopped = false;
  const timer = setTimeout(() => void scheduler.poll().then(() => isStopped || timer.refresh()), pollMs);
  return {
    warnings: () => scheduler.warnings(),
    problems: () => scheduler.problems(),
    stop: () => {
      isStopped = true;
      clearTimeout(timer);
      return scheduler.stop().finally(() => schedules.close());
    },
  };
}

export function runContinuousBackup({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  const schedules = new OwnScheduleStore(files, settings.address);
  const backup = new BackupProcess({
    commandLine: [ownModulesFlag, commandLine],
    dataDir: files.layout.dataDir,
    pollMs,
    readSettings: async () => {
      // A restore that is rolled back must not leave a timeline behind.
      if (findSettings(files.settings)?.operation?.kind === "restore") return undefined;
      return schedules.call((store) => store.readContinuous());
    },
  });
  return {
    warnings: () => backup.warnings(),
    problems: () => backup.problems(),
    backupSummary: () => backup.summary(),
    stop: () => backup.stop().finally(() => schedules.close()),
  };
}

/** Finishes for a restore that was interrupted, or was made before the cluster had a passphrase. */
export function encryptPreviousStores({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  return repeat("encrypt the store from before a restore", async (signal) => {
    if (previousStores(files).length === 0) return { againMs: previousStorePollMs };
    const { ok, message } = await runBackupProcess(
      ["--encrypt-previous-stores", "--data-dir", files.layout.dataDir],
      signal,
    );
    return ok ? { againMs: previousStorePollMs } : { againMs: previousStoreRetryMs, warnings: [message] };
  });
}

/** `words` follow `keelson backup`. */
function runBackupProcess(words: readonly string[], cancelled: AbortSignal): Promise<RunOutcome> {
  const child = spawn(process.execPath, [commandLine, "backup", ...words], { stdio: ["ignore", "pipe", "pipe"] });
  const output = { out: "", err: "" };
  const collect = (stream: keyof typeof output) => (text: string) => {
    output[stream] = (output[stream] + text).slice(0, messageCharsMax);
  };
  child.stdout.setEncoding("utf8").on("data", collect("out"));
  child.stderr.setEncoding("utf8").on("data", collect("err"));
  child.on("error", (error) => collect("err")(error.message));

  let killer: NodeJS.Timeout | undefined;
  const end = (): void => {
    child.kill("SIGTERM");
    killer ??= setTimeout(() => child.kill("SIGKILL"), cleanUpLimitMs);
  };
  cancelled.addEventListener("abort", end);
  const limit = setTimeout(() => {
    collect("err")(`it took longer than ${formatDuration(runLimitMs)}\n`);
    end();
  }, runLimitMs);

  return new Promise((resolve) => {
    child.on("close", (code, signal) => {
      cancelled.removeEventListener("abort", end);
      clearTimeout(limit);
      clearTimeout(killer);
      const [line = ""] = (code === 0 ? output.out : output.err).replace(/^keelson: /, "").split("\n");
      resolve({ ok: code === 0, message: line === "" ? `the process ended with ${signal ?? code}` : line });
    });
  });
}
