// Runs a plan, and takes it back when a step fails.
import { AppError, messageOf } from "@keelson/base";
import type { Plan, Rejection, Step } from "./plan.ts";
import type { LifecyclePorts } from "./ports.ts";

/**
 * Throws the AppError of a rejection, or of the step that failed. Its message says in which state that leaves things.
 * `beforeRestart` throws if the restart is no longer safe.
 */
export async function runPlan(
  ports: LifecyclePorts,
  plan: Plan | Rejection,
  beforeRestart?: () => Promise<void>,
): Promise<void> {
  if ("reason" in plan) throw new AppError(plan.code, plan.reason);
  const { prepare = [], steps, undo, cancel, finish = [], notes = [] } = plan;
  try {
    await performAll(ports, prepare);
  } catch (error) {
    throw failure(error, "Nothing was changed");
  }
  for (const step of steps) {
    if (step.kind === "restart" && beforeRestart !== undefined) await withRollback(ports, cancel, beforeRestart);
    await withRollback(ports, undo, () => ports.perform(step));
  }
  try {
    await performAll(ports, finish);
  } catch (error) {
    throw failure(error, "The change is in effect: see keelson status");
  }
  for (const note of notes) ports.say(note);
}

/** Runs `undo` when `work` fails. Without one, the way on is to repeat the command. */
export async function withRollback(
  ports: LifecyclePorts,
  undo: Plan["undo"],
  work: () => Promise<void>,
): Promise<void> {
  try {
    await work();
  } catch (error) {
    throw failure(error, undo === undefined ? "Run the command again to finish it" : await takeBack(ports, undo));
  }
}

async function performAll(ports: LifecyclePorts, steps: readonly Step[]): Promise<void> {
  for (const step of steps) await ports.perform(step);
}

async function takeBack(ports: LifecyclePorts, undo: readonly Step[]): Promise<string> {
  try {
    await performAll(ports, undo);
    return "This machine is as it was before";
  } catch (error) {
    return `The rollback failed too (${messageOf(error)}): run the command again`;
  }
}

function failure(error: unknown, outcome: string): AppError {
  const code = error instanceof AppError ? error.code : "machine.failed";
  return new AppError(code, `${messageOf(error)}. ${outcome}`, { cause: error });
}
