// The Programs and Terminal ports over child processes.
import { spawn, spawnSync } from "node:child_process";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { AppError, messageOf } from "@keelson/base";
import type { Programs, Terminal } from "@keelson/ports";

const timeoutDefaultMs = 30_000;
/** What is kept of each output stream; the rest is read and dropped. */
const outputCharactersMax = 64 * 1024 * 1024;

export function createNodePrograms(): Programs {
  return {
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

export function createNodeTerminal(inherited: NodeJS.ProcessEnv = process.env): Terminal {
  return {
    isInteractive: isatty(0),
    run: (command, args, { env, interactive }) => {
      const { error, status, signal, stdout } = spawnSync(command, args, {
        env: { ...inherited, ...env },
        stdio: [interactive ? "inherit" : "ignore", "pipe", "inherit"],
        encoding: "utf8",
      });
      if (status === 0) return stdout;
      throw new AppError("program.failed", error?.message ?? signal ?? `exit code ${status}`, { cause: error });
    },
  };
}
