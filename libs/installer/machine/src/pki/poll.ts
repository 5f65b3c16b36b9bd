// The loop of the agent's certificate tasks: repeats a step, and reports a lasting failure in `keelson status`.
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@keelson/base";
import type { RunningTask } from "../agent/task.ts";

const retryMs = 1_000;
/** Failures are normal while the API servers start. */
const failuresTolerated = 30;

/** `step` returns the pause before the next one. It must not start a process once its signal is aborted. */
export function poll(
  failure: string,
  step: (signal: AbortSignal) => Promise<number>,
): Required<Omit<RunningTask, "problems">> {
  const stopping = new AbortController();
  let failures = 0;
  let lastError = "";
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      let pauseMs = retryMs;
      try {
        pauseMs = await step(stopping.signal);
        failures = 0;
      } catch (error) {
        failures++;
        lastError = messageOf(error);
      }
      await sleep(pauseMs, undefined, { ref: false });
    }
  };
  void run();
  return {
    warnings: () => (failures > failuresTolerated ? [`${failure}: ${lastError}`] : []),
    stop: () => stopping.abort(),
  };
}
