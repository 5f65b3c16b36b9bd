// How long a test cluster takes to start, and to reset 1,000 objects. For `bench -- envtest`.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { assert } from "@keelson/base";
import { type ClusterOptions, startCluster } from "@keelson/test-cluster";
import { apiOf } from "../e2e/test-cluster/objects.ts";

/** The CPU time is that of the cluster's main thread. */
export type Cost = { readonly ms: number; readonly cpuMs: number };

export type ResetCosts = {
  readonly start: Cost;
  /** The first reset of a new cluster, which deletes the objects. */
  readonly remove: Cost;
  /** The second one, which creates them again. */
  readonly restore: Cost;
};

const objectCount = 1_000;
const writers = 20;
/** For the controllers to finish what the previous step gave them. */
const pauseMs = 1_500;

export async function measureReset(options: ClusterOptions = {}): Promise<ResetCosts> {
  const beganMs = performance.now();
  await using cluster = await startCluster(options);
  const cpuMs = (): number => Number.parseInt(readFileSync(`/proc/${cluster.pid}/schedstat`, "utf8"), 10) / 1e6;
  const start = { ms: performance.now() - beganMs, cpuMs: cpuMs() };
  const api = apiOf(cluster);
  const names = Array.from({ length: objectCount }, (_, index) => `map-${index}`).values();
  const write = async (): Promise<void> => {
    for (const name of names)
      await api.call("POST", "/api/v1/namespaces/default/configmaps", {
        metadata: { name },
        data: { a: "x".repeat(500) },
      });
  };
  await Promise.all(Array.from({ length: writers }, write));
  api.close();
  await cluster.tag("full");
  const reset = async (tag: string): Promise<Cost> => {
    await sleep(pauseMs);
    const before = { ms: performance.now(), cpuMs: cpuMs() };
    const { writes } = await cluster.reset(tag);
    assert(writes >= objectCount, "the reset wrote every object", { writes });
    return { ms: performance.now() - before.ms, cpuMs: cpuMs() - before.cpuMs };
  };
  return { start, remove: await reset("start"), restore: await reset("full") };
}
