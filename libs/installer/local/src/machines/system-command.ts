// Runs the commands that set up a node. They take milliseconds, so they run synchronously.
import { spawnSync } from "node:child_process";
import { AppError } from "@keelson/base";

const timeoutMs = 10_000;

/** Throws AppError `machine.command` with the program's output. */
export function systemCommand(command: string, ...words: readonly string[]): void {
  const problem = attempt(command, ...words);
  if (problem === undefined) return;
  throw new AppError("machine.command", `${command} ${words.slice(0, 6).join(" ")}: ${problem}`);
}

/** Undefined on success; otherwise the program's output. */
export function attempt(command: string, ...words: readonly string[]): string | undefined {
  const ran = spawnSync(command, words, { encoding: "utf8", timeout: timeoutMs, stdio: ["ignore", "pipe", "pipe"] });
  if (ran.error !== undefined) return ran.error.message;
  return ran.status === 0 ? undefined : ran.stderr.trim() || `exit code ${ran.status}`;
}
