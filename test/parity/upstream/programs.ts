// The long-running programs of an upstream cluster, each with a log file.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { endProcess } from "../../harness/end-process.ts";

export class Programs {
  readonly #directory: string;
  readonly #running = new Map<string, ChildProcess>();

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
    child.once("exit", (code) => {
      if (code === null || code === 0) return;
      process.stderr.write(`${name} exited with ${code}: …${readFileSync(logFile, "utf8").slice(-600)}\n`);
    });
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
