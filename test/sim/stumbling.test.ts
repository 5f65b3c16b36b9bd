// Tests that an object that a controller cannot process does not block the others, and that a CronJob catches up on a
// whole missed day with one Job.
import {
  idlePlan,
  keyOf,
  resources,
  trigger,
  type ControllerSpec,
  type CronJob,
  type Node,
  type Pod,
} from "@keelson/api";
import { cronJobController, taintEvictionController } from "@keelson/controllers";
import { expect, it } from "vitest";
import { createWorld } from "./workload-world.ts";

it("a plan that throws is made again later, and others go on", async () => {
  const seen = new Map<string, number>();
  const stumbling: ControllerSpec = {
    name: "stumbling",
    component: "test",
    triggers: [trigger(resources.configmaps, (change) => [change.key])],
    plan: (_view, key) => {
      seen.set(key, (seen.get(key) ?? 0) + 1);
      if (key.startsWith("default/bad")) throw new RangeError("Invalid time value");
      return idlePlan();
    },
  };
  const { api, clock, failures } = await createWorld([stumbling], { kubelet: false });
  // More of them than the controller has workers.
  for (const name of [...Array.from({ length: 20 }, (_, i) => `bad-${i}`), "good"])
    await api.create(resources.configmaps, {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name, namespace: "default" },
    });
  await clock.advance(30_000);
  expect(seen.get("default/good")).toBe(1);
  expect(seen.get("default/bad-0")).toBeGreaterThan(1);
  expect(failures).toEqual([]);
});

it("a toleration beyond the end of time is one", async () => {
  const { api, clock, decisions, failures } = await createWorld([taintEvictionController], { kubelet: false });
  const node: Node = {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "n" },
    spec: { taints: [{ key: "k", effect: "NoExecute", timeAdded: "2026-01-01T00:00:00Z" }] },
  };
  const pod: Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "patient", namespace: "default" },
    spec: {
      nodeName: "n",
      containers: [{ name: "c" }],
      tolerations: [{ key: "k", operator: "Exists", effect: "NoExecute", tolerationSeconds: 9_000_000_000_000 }],
    },
  };
  await api.create(resources.nodes, node);
  await api.create(resources.pods, pod);
  await clock.advance(10_000);
  expect(decisions.list({ key: keyOf(pod) }).map(({ why }) => why)).toEqual([
    "tolerates the taints of n until 9999-12-31T23:59:59Z",
  ]);
  expect(failures).toEqual([]);
});

it("a CronJob that missed a day starts one Job", async () => {
  const { api, clock } = await createWorld([cronJobController]);
  const lastScheduleTime = `${new Date(clock.wallMs() - 24 * 3_600_000).toISOString().slice(0, 16)}:00Z`;
  const cron: CronJob = {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name: "tick", namespace: "default" },
    spec: { schedule: "* * * * *", jobTemplate: { spec: { template: { spec: { containers: [{ name: "c" }] } } } } },
    status: { lastScheduleTime },
  };
  await api.create(resources.cronjobs, cron);
  await clock.advance(5_000);
  const jobs = await api.list(resources.jobs);
  expect(jobs.ok && jobs.object.items).toHaveLength(1);
});
