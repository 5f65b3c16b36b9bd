// Tests that a pod is scheduled while the binding of an earlier pod with the same name is still in flight.
import { resources, type Node, type Pod } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { type ApiClient, createDecisionLog, createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { defaultProfile, SchedulingQueue } from "@keelson/scheduling";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { ClusterFollower } from "./cluster-follower.ts";
import { createSchedulerMetrics } from "./metrics.ts";
import { SchedulingLoop } from "./scheduling-loop.ts";

const node = (name: string, cpu: string): Node => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name },
  status: { allocatable: { cpu, memory: "8Gi", pods: "10" } },
});
const pod = (cpu: string): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "web-0", namespace: "default" },
  spec: { containers: [{ name: "c", resources: { requests: { cpu } } }] },
});

test("a pod that is recreated while its predecessor's binding hangs is scheduled", async () => {
  const clock = createVirtualClock(async () => {
    for (let turn = 0; turn < 5; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  const api = createMemoryApi(clock);
  const failures: unknown[] = [];
  const scope = createScope("scheduler", { clock, onFailure: (_where, error) => failures.push(error) });
  // The API server that received the first binding hangs; by the retry, the pod has a different UID.
  let bindings = 0;
  const createSubresource: ApiClient["createSubresource"] = async (type, key, subresource, body) => {
    if (bindings++ > 0) return api.createSubresource(type, key, subresource, body);
    await new Promise<void>((resolve) => void clock.after(4_000, resolve));
    return { ok: false, status: { code: 409, reason: "Conflict", message: "Precondition failed: UID" } };
  };
  const client = new Proxy<ApiClient>(api, {
    get: (target, name) => (name === "createSubresource" ? createSubresource : Reflect.get(target, name).bind(target)),
  });
  const informers = createInformers({ client: api, clock, prng: createPrng("i"), logger: silentTelemetry.logger });
  const queue = new SchedulingQueue(new Map(defaultProfile.filters.map((plugin) => [plugin.name, plugin.helpedBy])));
  const wake = (): void => loop.wake();
  const follower = new ClusterFollower({ informers, queue, clock, schedulerNames: ["default-scheduler"], wake });
  informers.of(resources.poddisruptionbudgets);
  const loop: SchedulingLoop = new SchedulingLoop({
    binder: { client, clock, events: { record: () => undefined }, authority: undefined },
    clock,
    telemetry: silentTelemetry,
    informers,
    follower,
    queue,
    profiles: [defaultProfile],
    prng: createPrng("s"),
    decisions: createDecisionLog(),
    metrics: createSchedulerMetrics(silentTelemetry.metrics, queue),
  });
  informers.start(scope);
  await clock.until(() => informers.unsynced().length === 0, 10_000);
  scope.run("loop", () => loop.run(scope));

  await api.create(resources.nodes, node("small", "1"));
  await api.create(resources.pods, pod("1"));
  await clock.advance(500);
  await api.delete(resources.pods, "default/web-0");
  await api.create(resources.pods, pod("2"));
  await clock.advance(10_000);
  await api.create(resources.nodes, node("large", "4"));
  await clock.advance(60_000);
  const found = await api.get(resources.pods, "default/web-0");
  await scope.stop();
  expect(failures).toEqual([]);
  expect(found.ok && found.object.spec?.nodeName).toBe("large");
});
