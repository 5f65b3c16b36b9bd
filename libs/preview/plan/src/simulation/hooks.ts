// Runs a hook as Helm and Argo CD do: the next write waits until the hook's Job or Pod has ended. Its program is assumed to succeed.
import { conditionOf, controllerOf, keyOf, objectKey, type Pod, resources, stringAt } from "@keelson/api";
import { isReady } from "@keelson/controllers";
import type { Write } from "../cluster/dry-runs.ts";
import { hookWaitMsMax, podStopMs } from "../limits.ts";
import type { Copy } from "./copy.ts";

/** Returns false if the hook has not ended in time, as when its pod finds no node. Other kinds of hook end at once. */
export async function runHook({ client, clock, informers }: Copy, { type, namespace, name }: Write): Promise<boolean> {
  if (!["Job", "Pod"].includes(type.kind)) return true;
  const key = objectKey(namespace, name);
  const isOfHook = (pod: Pod): boolean => (type.kind === "Pod" ? keyOf(pod) === key : controllerOf(pod)?.name === name);
  const hasEnded = (): boolean =>
    type.kind === "Pod"
      ? informers.get(resources.pods, key)?.status?.phase === "Succeeded"
      : stringAt(conditionOf(informers.get(resources.jobs, key), "Complete"), "status") === "True";
  for (let waitedMs = 0; waitedMs < hookWaitMsMax; waitedMs += podStopMs) {
    await clock.advance(podStopMs);
    if (hasEnded()) return true;
    const status = { phase: "Succeeded", conditions: [{ type: "Ready", status: "False", reason: "PodCompleted" }] };
    for (const pod of informers.list(resources.pods, namespace).filter((one) => isOfHook(one) && isReady(one)))
      await client.patch(resources.pods, keyOf(pod), { status }, { type: "merge", subresource: "status" });
  }
  return false;
}
