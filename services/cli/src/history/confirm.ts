// The question that every command asks before it destroys something or changes the host.
import { createInterface } from "node:readline/promises";
import { AppError } from "@keelson/base";
import type { CommandContext } from "../command.ts";
import { printable } from "./output.ts";

export type Confirmation = {
  /** A whole question that names the cluster or machine: "Erase the cluster at https://10.0.0.1:6443?" */
  readonly question: string;
  /** What the user must type, for a step that cannot be taken back. Without it, the answer is yes or no. */
  readonly name?: string;
  /** What a script passes in place of an answer, as it is typed: `--yes`. */
  readonly flag: string;
};

/**
 * Resolves if the user agrees. Throws AppError `cli.not-confirmed` if they do not, or if there is no terminal to ask on.
 * Call it before the first change, and only if the flag was not given.
 */
export async function requireConfirmation(context: CommandContext, confirmation: Confirmation): Promise<void> {
  const { name, flag } = confirmation;
  const question = printable(confirmation.question);
  if (!context.interactive || process.stdin.isTTY !== true)
    throw notConfirmed(`there is no terminal to ask "${question}" To confirm, pass ${flag}`);
  const answer = await ask(`${question} ${name === undefined ? "[y/N]" : `Type ${printable(name)} to confirm:`} `);
  if (name === undefined ? /^y(?:es)?$/i.test(answer) : answer === name) return;
  throw notConfirmed(name === undefined ? "the answer was not yes" : `the answer was not ${printable(name)}`);
}

function notConfirmed(reason: string): AppError {
  return new AppError("cli.not-confirmed", `not confirmed, so nothing was changed: ${reason}`);
}

async function ask(prompt: string): Promise<string> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return (await terminal.question(prompt)).trim();
  } catch {
    return ""; // Ctrl-C or Ctrl-D
  } finally {
    terminal.close();
  }
}
