// Runs the small programs that a node is set up with. They end in milliseconds, so the caller waits.
import { spawnSync } from "node:child_process";
import { AppError } from "@keelson/base";

const timeoutMs = 10_000;

/** Throws AppError `machine.command` with what the program said. */
export function systemCommand(command: string, ...words: readonly string[]): void {
  const problem = attempt(command, ...words);
  if (problem === undefined) return;
  throw new AppError("machine.command", `${command} ${words.slice(0, 6).join(" ")}: ${problem}`);
}

/** Undefined when it worked; otherwise what the program said. */
export function attempt(command: string, ...words: readonly string[]): string | undefined {
  const ran = spawnSync(command, words, { encoding: "utf8", timeout: timeoutMs, stdio: ["ignore", "pipe", "pipe"] });
  if (ran.error !== undefined) return ran.error.message;
  return ran.status === 0 ? undefined : ran.stderr.trim() || `exit code ${ran.status}`;
}
