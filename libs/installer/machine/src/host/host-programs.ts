// Runs the host's administration programs, which an ordinary PATH may not cover.
import { createNodePrograms } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import type { Programs } from "@keelson/ports";
import { findProgram } from "@keelson/supervisor";

/** Some are Python programs, which start slowly on a busy machine. */
const queryTimeoutMs = 60_000;
/** For what must not be given up halfway. Longer than the service's `TimeoutStopSec`. */
export const changeTimeoutMs = 15 * 60_000;
const programs = createNodePrograms();

export const hostPrograms: Programs = {
  run: (command, args, options) => programs.run(findProgram(command) ?? command, args, options),
};

/** The untranslated output of a query; undefined where the program is missing, fails or hangs. */
export async function outputOf(command: string, ...args: readonly string[]): Promise<string | undefined> {
  const path = findProgram(command);
  if (path === undefined) return undefined;
  try {
    const words = ["LC_ALL=C", "LANGUAGE=C", path, ...args];
    const { code, stdout } = await programs.run("env", words, { timeoutMs: queryTimeoutMs });
    return code === 0 ? stdout : undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  }
}

/** Throws AppError `machine.service`, or `program.*`. */
export async function systemctl(...words: readonly string[]): Promise<void> {
  const { code, stderr } = await hostPrograms.run("systemctl", words, { timeoutMs: changeTimeoutMs });
  if (code !== 0) throw new AppError("machine.service", `systemctl ${words.join(" ")}: ${stderr.trim()}`);
}
