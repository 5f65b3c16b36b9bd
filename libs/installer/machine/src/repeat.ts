// A background task that repeats one step, and reports the step's last failure in `keelson status`.
import { messageOf } from "@keelson/base";
import type { Problem } from "./problem.ts";
import type { RunningTask } from "./task.ts";

/** What a step found: when to run again (never if undefined), and lines for `keelson status`. */
export type StepResult = { readonly againMs: number | undefined; readonly warnings?: readonly string[] };

/** For this long failures are not reported: they are normal while the API servers start. */
const toleranceMs = 30_000;

/**
 * `what` completes the sentence "could not …". `retryMs` is the pause after a failure. A step that is under way when
 * the task stops is not waited for, and must not start a process once its signal is aborted.
 */
export function repeat(
  what: string,
  step: (signal: AbortSignal) => Promise<StepResult>,
  retryMs = 2_000,
): Required<Pick<RunningTask, "warnings" | "stop">> {
  const stopping = new AbortController();
  let warnings: readonly string[] = [];
  let failures = 0;
  let timer: NodeJS.Timeout | undefined;
  const run = async (): Promise<void> => {
    let againMs: number | undefined = retryMs;
    try {
      ({ againMs, warnings = [] } = await step(stopping.signal));
      failures = 0;
    } catch (error) {
      if (++failures * retryMs > toleranceMs) warnings = [`could not ${what}: ${messageOf(error)}`];
    }
    if (againMs !== undefined && !stopping.signal.aborted) timer = setTimeout(() => void run(), againMs).unref();
  };
  void run();
  return {
    warnings: () => warnings,
    stop: () => {
      stopping.abort();
      clearTimeout(timer);
    },
  };
}

/** A wrong clock keeps a control plane from reporting the cluster's problems, so it is checked again this soon. */
const recheckMs = 3_000;

/** Repeats a check of `what`. If the check fails, its last problems stay. */
export function repeatCheck(
  what: string,
  everyMs: number,
  check: () => readonly Problem[] | Promise<readonly Problem[]>,
): Required<Pick<RunningTask, "warnings" | "problems" | "stop">> {
  let problems: readonly Problem[] = [];
  const task = repeat(`check ${what}`, async () => {
    problems = await check();
    return { againMs: problems.some((problem) => problem.check === "Clock") ? Math.min(everyMs, recheckMs) : everyMs };
  });
  return { ...task, problems: () => problems };
}
