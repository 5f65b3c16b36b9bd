// Asks before a command changes anything.
import { createInterface } from "node:readline/promises";
import type { CommandContext } from "../command.ts";

/** False without a terminal. */
export async function confirm(context: CommandContext, question: string): Promise<boolean> {
  if (!context.interactive || process.stdin.isTTY !== true) return false;
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(?:es)?$/i.test((await terminal.question(`${question} [y/N] `)).trim());
  } catch {
    return false; // Ctrl-C or Ctrl-D
  } finally {
    terminal.close();
  }
}
