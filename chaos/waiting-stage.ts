// The stage of scenarios that only measure how long conditions take to hold again.
import { createPrng } from "@keelson/base";
import { becomes } from "./becomes.ts";
import type { Stage } from "./contract.ts";
import type { RunOptions } from "./result.ts";
import { createStage, type StageRecord } from "./stage.ts";

/** For machines that are busy with other things; how long it should take is the scenario's objective. */
const soonLimitMs = 300_000;

export type WaitingStage = {
  readonly record: StageRecord;
  readonly fault: Stage["fault"];
  /** Waits until it is so; a violation when it does not come. */
  readonly soon: (what: string, condition: () => Promise<boolean>, limitMs?: number) => Promise<void>;
};

/** `isMeasured`: what `soon` waits for counts as a recovery. */
export function createWaitingStage(
  scenario: string,
  { seed, seconds, faults, say }: Pick<RunOptions, "seed" | "seconds" | "faults" | "say">,
  isMeasured: boolean,
): WaitingStage {
  const record = createStage({ prng: createPrng(seed).fork(scenario), seconds, faults, say });
  const { stage } = record;
  return {
    record,
    fault: (label, act) => stage.fault(label, act, "not"),
    soon: async (what, condition, limitMs = soonLimitMs) => {
      const fromMs = performance.now();
      if (!(await becomes(condition, limitMs))) stage.violation("recovery", `${what}: not within ${limitMs / 1_000} s`);
      else if (isMeasured) stage.recovered(what, performance.now() - fromMs);
    },
  };
}
