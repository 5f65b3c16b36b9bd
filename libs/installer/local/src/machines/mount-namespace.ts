// Creates a mount namespace that lasts without a process, because it is bound to a file.
import { cpus } from "node:os";
import { AppError } from "@keelson/base";
import { attempt } from "./system-command.ts";

/**
 * `file` must exist, on a private mount. Throws AppError `machine.command`.
 *
 * To prevent cycles, Linux binds only a mount namespace whose ID is above that of the caller's. In Linux 6.18 each CPU
 * has a range of IDs of its own, so in a container a new namespace can get a lower ID, and the bind fails with EINVAL.
 * The CPU on which the caller's namespace was created always gives a higher one.
 */
export function createMountNamespace(file: string): void {
  const words = [`--mount=${file}`, "--propagation", "private", "true"];
  const problem = attempt("unshare", ...words);
  if (problem === undefined) return;
  for (const cpu of cpus().keys())
    if (attempt("taskset", "--cpu-list", String(cpu), "unshare", ...words) === undefined) return;
  throw new AppError("machine.command", `could not create a mount namespace: ${problem}`);
}
