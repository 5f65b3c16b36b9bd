// The release check: runs a fixed list of steps, and passes only if each of them has passed.
import { type Outcome, outcomeLine, type Verdict, worstOf } from "../run-tier.ts";
import { ciStep } from "./steps.ts";

/** The steps that the last check has passed, each with the commit on which it did. */
export type PassedSteps = Readonly<Record<string, string>>;

export type ReleaseCheck<Step extends { readonly name: string }> = {
  readonly steps: readonly Step[];
  readonly commit: string;
  /** Empty, unless the last check is resumed. */
  readonly passedBefore: PassedSteps;
  readonly run: (step: Step) => Promise<Outcome>;
  /** Is called before the first step and after each one, so that an interrupted check can be resumed. */
  readonly save: (passed: PassedSteps) => void;
  readonly nowMs: () => number;
  readonly say: (line: string) => void;
};

/** A step that fails does not stop the others. */
export async function checkRelease<Step extends { readonly name: string }>(
  check: ReleaseCheck<Step>,
): Promise<Verdict> {
  const passed: Record<string, string> = { ...check.passedBefore };
  if (passed[ciStep] !== check.commit) delete passed[ciStep];
  const verdicts: Verdict[] = [];
  check.save(passed);
  for (const step of check.steps) {
    const earlier = passed[step.name];
    if (earlier !== undefined) {
      check.say(`ok   ${step.name} passed on ${earlier.slice(0, 8)}, and is not repeated`);
      continue;
    }
    const startedMs = check.nowMs();
    const outcome = await check.run(step);
    check.say(outcomeLine(step.name, outcome, check.nowMs() - startedMs));
    verdicts.push(outcome.verdict);
    if (outcome.verdict === "pass") passed[step.name] = check.commit;
    check.save(passed);
  }
  return worstOf(verdicts);
}
