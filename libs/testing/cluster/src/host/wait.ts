// Polls for a condition, with a limit that stretches on a busy machine.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";
import { Deadline } from "@keelson/supervisor";
import { pollMs, waitMs } from "./limits.ts";

/** `missing` lists what is still awaited. Throws AppError `test-cluster.failed` with that list at the limit. */
export async function waitFor(missing: () => readonly string[] | Promise<readonly string[]>): Promise<void> {
  const deadline = new Deadline(waitMs);
  for (let left = await missing(); left.length > 0; left = await missing()) {
    if (deadline.hasPassed([process.pid]))
      throw new AppError("test-cluster.failed", `after ${deadline.waitedSeconds} s: ${left.join("; ")}`);
    await sleep(pollMs);
  }
}
