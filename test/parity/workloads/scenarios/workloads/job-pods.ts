// What the scenarios of Jobs share: ending a pod, and waiting for the Job's end.
import type { Context } from "../../scenario.ts";
import { activePods, setExited } from "./idle-pods.ts";
import { hasCondition, indexKey } from "./workload.ts";

type Exit = Parameters<typeof setExited>[3];

export const complete = { until: hasCondition("Complete") };
export const failed = { until: hasCondition("Failed") };

export function indexed(completions: number, parallelism: number): object {
  return { completionMode: "Indexed", completions, parallelism };
}

/** Waits for an active pod, ends it, and returns its name. */
export async function exitOne(t: Context, exitCode: number, exit?: Exit, labelSelector?: string): Promise<string> {
  const pod = await t.eventually("an active pod", async () => (await activePods(t, labelSelector))[0]);
  await setExited(t, pod, exitCode, exit);
  return pod;
}

export function exitIndex(t: Context, index: number, exitCode: number): Promise<string> {
  return exitOne(t, exitCode, {}, `${indexKey}=${index}`);
}
