// Runs a command on the host, for steps that must succeed.
import { runCommand } from "../../e2e/local-cluster.ts";
import { outputOf } from "../../fixtures/machines/lab.ts";

/** Resolves with the command's output, and rejects with it when the command fails. */
export async function mustRun(command: string, args: readonly string[], input?: string): Promise<string> {
  return outputOf(await runCommand(command, args, {}, input), [command, ...args]);
}
