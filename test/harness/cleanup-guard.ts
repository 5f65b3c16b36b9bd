// Clusters run detached, so a test that is interrupted or killed would leave its cluster running.
import { spawn } from "node:child_process";
import type { Socket } from "node:net";

/** Runs the command when this process has ended, however it ends. Returns a function that cancels that. */
export function cleanUpAfterExit(command: readonly string[], env: NodeJS.ProcessEnv = {}): () => void {
  const guard = spawn("sh", ["-c", 'read -r _ || exec "$@"', "sh", ...command], {
    env: { ...process.env, ...env },
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  guard.unref();
  (guard.stdin as Socket).unref();
  guard.stdin.on("error", () => undefined); // cancelled twice
  return () => void guard.stdin.end("\n");
}
