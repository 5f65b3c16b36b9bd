// Checks the file of `keelson up --scheduler-config` before anything is stored or started.
import { readFileSync } from "node:fs";
import { AppError } from "@keelson/base";

/** Returns the file's warnings. Throws AppError `cli.usage` if a scheduler would not start with it. */
export async function checkSchedulerConfig(path: string | undefined): Promise<readonly string[]> {
  if (path === undefined) return [];
  const { parseSchedulerConfig } = await import("@keelson/service-scheduler");
  const flags = [`--config=${path}`, "--kubeconfig=unused", "--leader-elect"];
  const parsed = parseSchedulerConfig(flags, {}, (file) => readFileSync(file, "utf8"));
  if (!parsed.ok) throw new AppError("cli.usage", `--scheduler-config: ${parsed.problems.join("; ")}`);
  return parsed.warnings;
}
