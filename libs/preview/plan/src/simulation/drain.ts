// Drains nodes of the copy as `kubectl drain` does: cordons them all, and then, node by node, evicts the pods in parallel,
// tries again while a disruption budget says no, and waits until they are gone.
import { keyOf, objectsAt, type Pod, resources, textAt } from "@keelson/api";
import { evictionRequest, write } from "../cluster/requests.ts";
import { type Drain, isEvictedByDrain } from "../cluster/scenario.ts";
import { evictionRetryMs, evictionSpreadMs, podStopMs } from "../limits.ts";
import type { Blockage } from "../report.ts";
import type { Copy } from "./copy.ts";

export type RefusedEviction = Pick<Blockage, "by" | "message"> & { readonly pod: Pod };

/** The result has the pods that are still to be evicted, by key, and changes as the copy runs. */
export async function startDrain(copy: Copy, { nodes, denied }: Drain): Promise<ReadonlyMap<string, RefusedEviction>> {
  const { client, informers, log, scope, server } = copy;
  for (const node of nodes)
    await client.patch(resources.nodes, node, { spec: { unschedulable: true } }, { type: "merge" });
  const prng = copy.prng.fork("drain");
  const refused = new Map<string, RefusedEviction>();
  const exists = (pod: Pod): boolean => informers.get(resources.pods, keyOf(pod))?.metadata.uid === pod.metadata.uid;
  const evict = async (key: string, pod: Pod): Promise<void> => {
    await scope.sleep(prng.below(evictionSpreadMs));
    for (let seen = 0; !scope.stopped; await scope.sleep(evictionRetryMs)) {
      if (!exists(pod)) break;
      if (seen === log.revision) continue;
      seen = log.revision;
      const { code, body } = await write(server.request, evictionRequest(resources.pods, key), { isDryRun: false });
      if (code < 300 || code === 404) break;
      const message = textAt(objectsAt(body, "details", "causes")[0] ?? body, "message");
      refused.set(key, { pod, by: code === 429 || code === 500 ? "disruption-budget" : "admission", message });
    }
    if (!scope.stopped) refused.delete(key);
  };
  const podsOn = (node: string) => informers.list(resources.pods).filter((pod) => isEvictedByDrain(pod, [node]));
  scope.run("drain", async () => {
    // kubectl gives up on a pod whose eviction is denied, and goes on with the next node.
    let evicted: readonly Pod[] = [];
    for (const node of nodes) {
      while (!scope.stopped && evicted.some(exists)) await scope.sleep(podStopMs);
      if (scope.stopped) return;
      const pods = podsOn(node);
      evicted = pods.filter((pod) => !denied.has(keyOf(pod)));
      for (const pod of pods) {
        const message = denied.get(keyOf(pod));
        if (message === undefined) scope.run("evict", () => evict(keyOf(pod), pod));
        else refused.set(keyOf(pod), { pod, by: "admission", message });
      }
    }
  });
  return refused;
}
