// Keeps the process of a continuous backup running while a cluster has one, for a machine's agent and for the
// supervisor of a local cluster. It is a process of its own because their event loops relay API traffic.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { AppError } from "@keelson/base";
import type { ContinuousStatus } from "./continuous-backup.ts";
import { processLimits } from "./limits.ts";
import type { ContinuousSettings } from "./settings.ts";

export type BackupProcessOptions = {
  /** The arguments of Node.js that run the `keelson` command. */
  readonly commandLine: readonly string[];
  readonly dataDir: string;
  /** How often the settings are read. */
  readonly pollMs: number;
  /** Undefined while the cluster has no continuous backup. */
  readonly readSettings: () => Promise<ContinuousSettings | undefined>;
};

type Run = { readonly child: ChildProcess; readonly settings: string; readonly ended: Promise<unknown> };

export class BackupProcess {
  readonly #options: BackupProcessOptions;
  #settings: string | undefined;
  #run: Run | undefined;
  #status: ContinuousStatus | undefined;
  #heardAtMs = 0;
  #lastError = "";
  #failedReads = 0;
  /** Why the settings cannot be read, unless it is a store that is down and there may be no backup at all. */
  #readProblem: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(options: BackupProcessOptions) {
    this.#options = options;
    void this.#poll();
  }

  /** Lines for `keelson status`. */
  warnings(): readonly string[] {
    const unread = this.#failedReads >= processLimits.failedReadsMax && this.#readProblem !== undefined;
    const warnings = unread ? [`the settings of the continuous backup cannot be read: ${this.#readProblem}`] : [];
    if (this.#settings === undefined) return warnings;
    if (performance.now() - this.#heardAtMs < processLimits.silentMs)
      return [...warnings, ...(this.#status?.warnings ?? [])];
    return [...warnings, `the continuous backup does not run: ${this.#lastError || "its process does not answer"}`];
  }

  /** The problem of a backup that does not run, is behind or could not be restored. The warnings have the details. */
  problems(): readonly { readonly check: "Backup"; readonly message: string; readonly remedy: string }[] {
    const isUnread = this.#failedReads >= processLimits.failedReadsMax && this.#readProblem !== undefined;
    const isSilent = this.#settings !== undefined && performance.now() - this.#heardAtMs >= processLimits.silentMs;
    const failures = isUnread || isSilent ? ["the continuous backup does not run"] : (this.#status?.failures ?? []);
    const remedy = "The warnings of keelson status have the cause.";
    return failures.map((message) => ({ check: "Backup", message, remedy }));
  }

  /** A line for `keelson status` with the result of the backup's check of itself; undefined without a backup. */
  summary(): string | undefined {
    const isHeard = performance.now() - this.#heardAtMs < processLimits.silentMs;
    return this.#settings !== undefined && isHeard ? this.#status?.summary : undefined;
  }

  /** The process first ships the last revisions, so the store should still run. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#end();
  }

  async #poll(): Promise<void> {
    try {
      const settings = await this.#options.readSettings();
      const text = settings === undefined ? undefined : JSON.stringify(settings);
      if (text !== this.#settings) {
        this.#heardAtMs = performance.now();
        this.#status = undefined;
      }
      this.#settings = text;
      this.#failedReads = 0;
    } catch (error) {
      // The process goes on with the settings that it has.
      this.#failedReads++;
      this.#readProblem = error instanceof AppError && error.code.startsWith("backup.") ? error.message : undefined;
    }
    if (this.#run?.settings !== this.#settings) await this.#end();
    if (this.#isStopped) return;
    this.#start();
    const isSettled = this.#failedReads === 0 && (this.#settings === undefined || this.#status !== undefined);
    this.#timer = setTimeout(() => void this.#poll(), isSettled ? this.#options.pollMs : processLimits.retryMs).unref();
  }

  #start(): void {
    const settings = this.#settings;
    if (this.#isStopped || this.#run !== undefined || settings === undefined) return;
    const { commandLine, dataDir } = this.#options;
    const startedAtMs = performance.now();
    const child = spawn(process.execPath, [...commandLine, "backup", "continuous", "--run", "--data-dir", dataDir], {
      stdio: "pipe",
    });
    const note = (text: string): void =>
      void (this.#lastError = text.replace(/^keelson: /, "").slice(0, processLimits.errorCharsMax));
    child.on("error", (error) => note(error.message));
    // If the process ends early, its own message says why.
    child.stdin.on("error", () => undefined).write(`${settings}\n`);
    createInterface(child.stderr).on("line", note);
    createInterface(child.stdout).on("line", (line) => {
      if (!line.startsWith("{") || !line.endsWith("}")) return;
      this.#status = JSON.parse(line) as ContinuousStatus;
      this.#heardAtMs = performance.now();
      this.#lastError = "";
    });
    const ended = Promise.allSettled([once(child, "close")]).then(() => {
      if (this.#run?.child !== child) return;
      this.#run = undefined;
      // One that fails at its start waits for the next poll.
      if (performance.now() - startedAtMs > processLimits.retryMs) this.#start();
    });
    this.#run = { child, settings, ended };
  }

  async #end(): Promise<void> {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    // Any further line says that the backup is off, and not only stopped.
    run.child.stdin?.end(this.#settings === undefined ? "off\n" : "");
    const killer = setTimeout(() => run.child.kill("SIGKILL"), 2 * processLimits.stopMs);
    await run.ended;
    clearTimeout(killer);
  }
}
