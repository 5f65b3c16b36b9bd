// Polls a real cluster until a condition holds.
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";

const pollMs = 200;

/** Returns false on timeout. */
export async function becomes(condition: () => Promise<boolean>, limitMs: number): Promise<boolean> {
  const deadlineMs = performance.now() + limitMs;
  // A failing command counts as "not yet", since the fault may still affect it.
  const notYet = (error: unknown): boolean => {
    if (error instanceof AppError && error.code === "chaos.command") return false;
    throw error;
  };
  while (!(await condition().catch(notYet))) {
    if (performance.now() > deadlineMs) return false;
    await sleep(pollMs);
  }
  return true;
}
