// What the nightly run and the release check share: their common flags, and the environment in which their commands run.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@keelson/base";
import { bundledEnvironment } from "../suite/bundled-programs.ts";
import { notRun, type Outcome, runTier, type TierRun } from "./run-tier.ts";
import type { TierSettings } from "./tiers.ts";

/** A part of the nightly run, or a step of the release check. */
type Commands = TierSettings & Pick<TierRun, "commands"> & { readonly name: string };

export const seedFlag = {
  kind: "int",
  default: 0,
  min: 0,
  max: 1_000_000_000,
  help: "repeats an earlier run; 0: a fresh seed",
} as const;

export const logsFlag = {
  kind: "string",
  default: undefined,
  help: "folder for the logs; default: a new one in .cache/nightly",
} as const;

export function newLogsFolder(): string {
  return join(".cache/nightly", new Date().toISOString().replaceAll(":", "-"));
}

/** Returns a signal that aborts when this process is told to stop. */
export function interruption(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => controller.abort());
  return controller.signal;
}

/** For `--dry-run`. */
export function describeCommands({ name, program = "node", selection, commands }: Commands): string {
  const prefix = selection === undefined ? program : `KEELSON_TESTS=${selection} ${program}`;
  return [name, ...commands.map((words) => `    ${prefix} ${words.join(" ")}`)].join("\n");
}

/** Runs the commands as CI would, with their output in a log that has the name of the part or step. */
export async function runInCheckout(
  tier: Commands,
  { logs, signal, limitMs }: Pick<TierRun, "signal" | "limitMs"> & { readonly logs: string },
): Promise<Outcome> {
  const { name, program, commands } = tier;
  if (signal.aborted) return notRun;
  try {
    mkdirSync(logs, { recursive: true });
    const bundled = tier.runsSources === true ? {} : await bundledEnvironment();
    // Every tier starts clusters of its own. With KUBECONFIG, conformance tests would run against the user's.
    const env = { ...bundled, CI: "true", KEELSON_TESTS: tier.selection ?? "", KUBECONFIG: undefined };
    return await runTier({ program, commands, logFile: join(logs, `${name}.log`), signal, env, limitMs });
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n`);
    return { verdict: "fail", summary: "could not start" };
  }
}
