// A long-running program of the feed's tests, which they kill and start again. Its output is kept across restarts.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { ownModulesFlag } from "@keelson/supervisor";
import { onTestFinished } from "vitest";
import { cliMain } from "../e2e/local-cluster.ts";

/** The `keelson` command of this checkout. */
export const keelsonCommand: readonly string[] = [process.execPath, ownModulesFlag, cliMain];

export type ProgramOptions = { readonly cwd?: string; readonly env?: Readonly<Record<string, string>> };

export class Program {
  out = "";
  err = "";
  readonly #command: readonly string[];
  readonly #options: ProgramOptions;
  #child: ChildProcess | undefined;
  #closed: Promise<unknown> | undefined;

  /** Starts it. It is killed when the current test ends. */
  constructor(command: readonly string[], options: ProgramOptions = {}) {
    this.#command = command;
    this.#options = options;
    this.start();
    onTestFinished(async ({ task }) => {
      await this.kill();
      if (task.result?.state === "fail") process.stderr.write(`== ${command.join(" ")}\n${this.err.slice(-1_500)}\n`);
    });
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** The complete lines of its output. */
  get lines(): string[] {
    return this.out.split("\n").slice(0, -1);
  }

  json<Line>(): Line[] {
    return this.lines.map((line) => JSON.parse(line) as Line);
  }

  start(): void {
    const [program = "", ...words] = this.#command;
    const { cwd, env } = this.#options;
    const child = spawn(program, words, { cwd, env: { ...process.env, ...env }, stdio: ["ignore", "pipe", "pipe"] });
    child.stdout.setEncoding("utf8").on("data", (text: string) => (this.out += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => (this.err += text));
    this.#child = child;
    this.#closed = once(child, "close");
  }

  async kill(): Promise<void> {
    this.#child?.kill("SIGKILL");
    await this.#closed;
  }
}

/** A NATS server as a user would start it: JetStream and defaults. */
export function natsCommand(port: number, storeDir: string): readonly string[] {
  return ["nats-server", "--addr=127.0.0.1", `--port=${port}`, "--jetstream", `--store_dir=${storeDir}`];
}
