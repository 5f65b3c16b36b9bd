// Tests the resize of pod-level resources, from the spec to the cgroups, the status and the metrics. Virtual time.
import { createMetrics } from "@keelson/adapters/telemetry";
import type { Container, PodSpec } from "@keelson/api";
import { resourcesText } from "@keelson/pods";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { WorkerNode } from "../../test/worker-node.ts";

const mebibyte = 2 ** 20;
const sharing: Container = { name: "sharing", image: "web:1" };
const limited: Container = {
  name: "limited",
  image: "web:1",
  resources: { requests: { cpu: "50m" }, limits: { memory: "32Mi" } },
};

function sized(cpu: string, memory: string, containers: readonly Container[] = [sharing, limited]): PodSpec {
  return { containers, resources: { limits: { cpu, memory }, requests: { cpu, memory } } };
}

function nodeWith(spec: PodSpec) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const metrics = createMetrics();
  return Object.assign(new WorkerNode(spec, { clock, telemetry: { ...silentTelemetry, metrics } }), { metrics });
}

test("pod-level resources are resized in place, with the containers that inherit their limits", async () => {
  const node = await nodeWith(sized("200m", "128Mi")).start();
  for (const [milli, memory] of [
    [400, 256],
    [100, 64],
  ] as const) {
    const spec = sized(`${milli}m`, `${memory}Mi`);
    await node.update({ spec });
    expect(node.podCgroups.at(-1)).toMatchObject({ cpuLimit: milli, memoryLimitBytes: memory * mebibyte });
    expect(node.resizes.get("sharing-0")).toMatchObject({
      cpuQuota: milli * 100,
      memoryLimitInBytes: memory * mebibyte,
    });
    expect(node.sandboxResizes.at(-1)?.resources).toMatchObject({
      cpuQuota: milli * 100,
      memoryLimitInBytes: memory * mebibyte,
    });
    expect(node.resizes.get("limited-0")).toMatchObject({ memoryLimitInBytes: 32 * mebibyte });
    expect(node.pod.status).toMatchObject({ resources: spec.resources, allocatedResources: spec.resources?.requests });
    expect(node.condition("PodResizeInProgress")).toBeUndefined();
  }
  // The pod's limit is raised with the first container, and lowered with the last.
  expect(node.podCgroups.map(({ cpuLimit }) => cpuLimit)).toEqual([200, 200, 400, 400, 400, 400, 100]);
  expect(node.history.filter((step) => step.startsWith("start"))).toHaveLength(2);
});

test("a resize that is taken back while the kubelet is down is applied", async () => {
  const node = await nodeWith(sized("1", "128Mi", [sharing])).start();
  await node.update({ spec: sized("2", "128Mi", [sharing]) });
  node.pod = { ...node.pod, spec: sized("1", "128Mi", [sharing]) };
  await node.start();
  expect([node.resizes.get("sharing-0")?.cpuQuota, node.podCgroups.at(-1)?.cpuLimit]).toEqual([100_000, 1_000]);
});

test("only a container whose inherited limit changes is restarted by its resizePolicy", async () => {
  const resizePolicy = [{ resourceName: "memory", restartPolicy: "RestartContainer" }];
  const containers = [sharing, limited].map((container) => ({ ...container, resizePolicy }));
  const node = await nodeWith(sized("1", "128Mi", containers)).start();
  await node.update({ spec: sized("1", "64Mi", containers) });
  expect(node.history.slice(3)).toEqual(["resize limited-0", "start sharing-1"]);
  expect([node.podCgroups.at(-1), node.pod.status?.resources?.limits]).toMatchObject([
    { memoryLimitBytes: 64 * mebibyte },
    { memory: "64Mi" },
  ]);
});

test("a container of an earlier kubelet, which recorded no pod-level resources, is not restarted", async () => {
  const container = { ...sharing, resizePolicy: [{ resourceName: "memory", restartPolicy: "RestartContainer" }] };
  const node = await nodeWith(sized("1", "128Mi", [container])).start();
  node.containers = node.containers.map((run) => ({ ...run, resources: resourcesText(container) }));
  node.pod = { ...node.pod, status: { ...node.pod.status, resources: undefined } };
  await node.start();
  expect(node.history.slice(2)).toEqual(["resize sharing-0"]);
});

test("a pod's memory limit is not lowered below its usage, not even by a restarted kubelet", async () => {
  const node = await nodeWith(sized("1", "128Mi")).start();
  node.workingSetBytes = 100 * mebibyte;
  await node.update({ spec: sized("1", "64Mi") });
  await node.start();
  expect(node.pod.status?.conditions?.find(({ type }) => type === "PodResizeInProgress")).toMatchObject({
    reason: "Error",
    message: expect.stringContaining("pod memory limit (67108864) below current usage") as string,
  });
  expect(node.pod.status).toMatchObject({
    resources: { limits: { memory: "128Mi" } },
    allocatedResources: { memory: "64Mi" },
  });
  expect(new Set(node.podCgroups.map(({ memoryLimitBytes }) => memoryLimitBytes))).toEqual(new Set([128 * mebibyte]));
  node.workingSetBytes = 10 * mebibyte;
  await node.clock.advance(30_000);
  expect(node.podCgroups.at(-1)?.memoryLimitBytes).toBe(64 * mebibyte);
});

test("a resize without room stays pending across a kubelet restart, and the metrics count it", async () => {
  const overhead = { cpu: "100m" };
  const node = nodeWith({ ...sized("500m", "128Mi"), overhead });
  node.allocatable = { cpu: "1" };
  await node.start();
  await node.update({ spec: { ...sized("2", "128Mi"), overhead } });
  await node.start();
  expect([node.condition("PodResizePending"), node.resizes.size, node.podCgroups.at(-1)?.cpuLimit]).toEqual([
    "True",
    0,
    600,
  ]);
  expect(node.pod.status?.allocatedResources).toEqual({ cpu: "600m", memory: "128Mi" });
  expect(node.metrics.expose()).toMatch(
    /^kubelet_pod_pending_resizes\{(?=.*reason="infeasible")(?=.*priority_bucket="normal").*\} 1$/m,
  );
  expect(node.metrics.expose()).toMatch(
    /^kubelet_pod_level_resources_admission_total\{config_mode="pod_and_container_level",qos_class="guaranteed"\} 1$/m,
  );
});

test("a resize before the first start reaches the pod's cgroup", async () => {
  const node = nodeWith(sized("1", "128Mi"));
  node.imagePresent = new Promise(() => undefined);
  await node.start();
  await node.update({ spec: sized("1", "256Mi") });
  expect(node.podCgroups.at(-1)?.memoryLimitBytes).toBe(256 * mebibyte);
});

test("without pod-level resources, the status has the containers' total", async () => {
  const asking = (name: string, cpu: string, more: Partial<Container> = {}): Container => ({
    name,
    image: "web:1",
    resources: { requests: { cpu }, limits: { memory: "1Gi" } },
    ...more,
  });
  const initContainers = [asking("side", "100m", { restartPolicy: "Always" }), asking("init", "1")];
  const node = await nodeWith({ initContainers, containers: [asking("a", "200m"), asking("b", "300m")] }).start();
  expect(node.pod.status?.resources).toEqual({ requests: { cpu: "1100m" }, limits: { memory: "3Gi" } });
});
