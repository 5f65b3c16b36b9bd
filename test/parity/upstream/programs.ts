// The long-running programs of an upstream cluster, each with a log file.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { endProcess } from "../../harness/end-process.ts";

export class Programs {
  readonly #directory: string;
  readonly #running = new Map<string, ChildProcess>();
  readonly #commands = new Map<string, readonly string[]>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Starts a program. Its output is appended to NAME.log. */
  start(name: string, [command = "", ...args]: readonly string[]): void {
    const logFile = join(this.#directory, `${name}.log`);
    const log = openSync(logFile, "a");
    const child = spawn(command, args, { cwd: this.#directory, stdio: ["ignore", log, log] });
    closeSync(log);
    this.#running.set(name, child);
    this.#commands.set(name, [command, ...args]);
    child.once("exit", (code) => {
      if (code === null || code === 0) return;
      process.stderr.write(`${name} exited with ${code}: …${readFileSync(logFile, "utf8").slice(-600)}\n`);
    });
  }

  /** Starts a program that was killed, as it was started before. */
  startAgain(name: string): void {
    this.start(name, this.#commands.get(name) ?? []);
  }

  async kill(name: string): Promise<void> {
    const child = this.#running.get(name);
    this.#running.delete(name);
    if (child !== undefined) await endProcess(child, "SIGKILL", 1_000);
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.kill(name)));
  }
}
