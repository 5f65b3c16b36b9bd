// The Programs and Terminal ports over child processes.
import { spawn, type SpawnOptions, spawnSync } from "node:child_process";
import type { Socket } from "node:net";
import { constants } from "node:os";
import { createInterface } from "node:readline";
import { isatty } from "node:tty";
import { AppError, messageOf } from "@keelson/base";
import type { FollowedProgram, Programs, Terminal, TerminalOptions } from "@keelson/ports";
import { commandLineOf } from "./command-line.ts";

const timeoutDefaultMs = 30_000;
/** A login that nobody completes is ended, so that its caller can ask again. */
const loginTimeoutMs = 15 * 60_000;
/** What is kept of each output stream; the rest is read and dropped. */
const outputCharactersMax = 64 * 1024 * 1024;

export function createNodePrograms(): Required<Programs> {
  return {
    follow,
    run: (command, args, { input = "", env, timeoutMs = timeoutDefaultMs } = {}) =>
      new Promise((resolve, reject) => {
        const child = spawn(command, args, { stdio: ["pipe", "pipe", "pipe"], env: { ...process.env, ...env } });
        const output = { stdout: "", stderr: "" };
        for (const name of ["stdout", "stderr"] as const)
          child[name].setEncoding("utf8").on("data", (text: string) => {
            if (output[name].length < outputCharactersMax) output[name] += text;
          });
        const timer = setTimeout(() => {
          child.kill("SIGKILL");
          reject(new AppError("program.timeout", `${command} did not end in ${timeoutMs} ms`, { retryable: true }));
        }, timeoutMs);
        child.once("error", (error: NodeJS.ErrnoException) => {
          clearTimeout(timer);
          reject(
            error.code === "ENOENT"
              ? new AppError("program.missing", `there is no program ${command} on this machine`, { cause: error })
              : new AppError("program.failed", `cannot run ${command}: ${messageOf(error)}`, { cause: error }),
          );
        });
        child.once("close", (code, signal) => {
          clearTimeout(timer);
          resolve({ code: code ?? 128 + (signal === null ? 0 : constants.signals[signal]), ...output });
        });
        // A program may exit without reading all input; its exit code says whether it failed.
        child.stdin.on("error", () => undefined);
        child.stdin.end(input);
      }),
  };
}

/**
 * Runs its arguments, and ends their process group when standard input closes. The kernel closes that pipe however this
 * process ends, so no orphan is left to hold a network namespace.
 */
const untilInputCloses = 'exec 3<&0; (read _ <&3; kill 0) >/dev/null & exec "$@"';

function follow(command: string, args: readonly string[], onLine: (line: string) => void): FollowedProgram {
  const child = spawn("sh", ["-c", untilInputCloses, "sh", command, ...args], {
    stdio: ["pipe", "pipe", "ignore"],
    detached: true,
  });
  createInterface({ input: child.stdout }).on("line", onLine);
  const ended = new Promise<void>((resolve) => child.once("error", () => resolve()).once("close", () => resolve()));
  return { ended, stop: () => void child.stdin.destroy() };
}

const shownWarnings = new Set<string>();

export function createNodeTerminal(inherited: NodeJS.ProcessEnv = process.env): Required<Terminal> {
  const spawnOptions = ({ env, interactive }: TerminalOptions): SpawnOptions => ({
    env: { ...inherited, ...env },
    stdio: [interactive ? "inherit" : "ignore", "pipe", "inherit"],
  });
  const failure = (error: Error | undefined, status: number | null, signal: string | null): AppError =>
    new AppError("program.failed", error?.message ?? signal ?? `exit code ${status}`, { cause: error });
  return {
    isInteractive: isatty(0),
    warn: (text) => {
      if (!shownWarnings.has(text)) process.stderr.write(`keelson: warning: ${text}\n`);
      shownWarnings.add(text);
    },
    run: (command, args, options) => {
      const line = commandLineOf(command, args, inherited);
      const { error, status, signal, stdout } = spawnSync(line.file, line.args, {
        ...line.options,
        ...spawnOptions(options),
        encoding: "utf8",
      });
      if (status === 0) return stdout;
      throw failure(error, status, signal);
    },
    start: (command, args, options) =>
      new Promise((resolve, reject) => {
        const line = commandLineOf(command, args, inherited);
        const child = spawn(line.file, line.args, { ...line.options, ...spawnOptions(options) });
        // A login that is still open must not keep the process from ending, nor outlive it.
        child.unref();
        (child.stdout as Socket).unref();
        const stop = (): void => void child.kill();
        const timer = setTimeout(stop, loginTimeoutMs).unref();
        process.once("exit", stop);
        let stdout = "";
        child.stdout?.setEncoding("utf8").on("data", (text: string) => {
          if (stdout.length < outputCharactersMax) stdout += text;
        });
        child.once("error", (error) => reject(failure(error, null, null)));
        child.once("close", (status, signal) => {
          clearTimeout(timer);
          process.off("exit", stop);
          if (status === 0) resolve(stdout);
          else reject(failure(undefined, status, signal));
        });
      }),
  };
}
