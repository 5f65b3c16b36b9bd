// A run without faults: it records the state after each step, and what the operator does.
import { AppError } from "@keelson/base";
import { resourceName } from "@keelson/history";
import type { Snapshot } from "../compare/snapshot.ts";
import { exitsMax } from "../limits.ts";
import type { Step } from "../scenario/scenario.ts";
import type { Observation, ObserveOptions } from "./contract.ts";
import type { Run } from "./run.ts";

/** Throws AppError `chaos.scenario` if a step fails, and `chaos.operator` if the operator keeps ending. */
export async function observe(
  run: Run,
  steps: readonly Step[],
  { lastStep, settleMs, lastSettleMs, patienceMs }: ObserveOptions & { readonly patienceMs: number },
): Promise<Observation> {
  const requireOperator = (): void => {
    const exits = run.operator?.exits ?? [];
    if (exits.length >= exitsMax)
      throw new AppError("chaos.operator", `without any fault, the operator ${exits.at(-1)}`);
  };
  const snapshots: Snapshot[] = [];
  for (const [number, step] of [undefined, ...steps.slice(0, lastStep)].entries()) {
    if (step !== undefined) {
      const progress = await run.take(step, { patienceMs, onWait: requireOperator });
      if (progress.state !== "done")
        throw new AppError(
          "chaos.scenario",
          `step ${number} (${step.title}) fails without any fault: ${progress.reason}`,
        );
    }
    const isSettled = run.quietFor(number === lastStep ? lastSettleMs : settleMs);
    await run.until(() => {
      requireOperator();
      return isSettled();
    });
    snapshots.push(run.snapshot);
  }
  const { writes, watched, listedFromCache } = run.injector;
  const changed = run.changes.map((changes) =>
    [...watched].filter((name) => changes.some(({ ref }) => resourceName(ref) === name)),
  );
  return {
    snapshots,
    profile: { writes, changed, listedFromCache: [...listedFromCache] },
    longestPauseMs: run.pace.longestPauseMs,
  };
}
