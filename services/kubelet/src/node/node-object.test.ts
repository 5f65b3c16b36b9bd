// Tests the node status that the kubelet reports, and how often it is written.
import { AppError, createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import { resources, type Node } from "@keelson/api";
import { createMemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { newNode, nodeStatus, statusDiffers, statusPatch, type NodeDescription } from "@keelson/pods";
import { NodeReporter } from "./node-reporter.ts";

const prng = createPrng(1);
const description: NodeDescription = {
  name: "one",
  addresses: ["172.30.0.11"],
  machine: {
    hostname: "one",
    cpus: 2,
    memoryBytes: 2 ** 30,
    architecture: "amd64",
    operatingSystem: "linux",
    kernelVersion: "6.1",
    osImage: "Debian",
    machineId: "machine",
    bootId: "boot",
  },
  health: { name: "containerd", version: "2", problem: undefined },
  podsMax: 110,
  capacity: {},
  labels: {},
  taints: [],
  localVolumes: undefined,
  podCidr: undefined,
  providerId: undefined,
  unschedulable: false,
  pressure: { memory: false, disk: false },
  port: 10250,
  images: [],
};

function nodeWith(change: (amounts: Readonly<Record<string, string>>) => Partial<NonNullable<Node["status"]>>): Node {
  const status = nodeStatus(description, undefined, 0);
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "one" },
    status: { ...status, ...change(status.capacity ?? {}) },
  };
}

test("pods can have what others added to the node's capacity", () => {
  const node = nodeWith((amounts) => ({ capacity: { ...amounts, "example.com/gpu": "3", cpu: "64" } }));
  const status = nodeStatus(description, node, 0);
  expect(status.allocatable).toMatchObject({ "example.com/gpu": "3", cpu: "2" });
  expect(statusDiffers(node.status, status)).toBe(true);
});

test("with a cloud provider, a node registers tainted and leaves its addresses to the cloud", () => {
  const external = { ...description, externalCloud: { nodeIps: description.addresses } };
  expect(newNode(external, 0)).toMatchObject({
    metadata: { annotations: { "alpha.kubernetes.io/provided-node-ip": "172.30.0.11" } },
    spec: { taints: [{ key: "node.cloudprovider.kubernetes.io/uninitialized", effect: "NoSchedule" }] },
    status: { addresses: [{ address: "172.30.0.11" }, { address: "one" }] },
  });
  const node = nodeWith(() => ({ addresses: [{ type: "ExternalIP", address: "192.0.2.1" }] }));
  const status = nodeStatus(external, node, 0);
  expect(statusDiffers(node.status, status)).toBe(false);
  expect(JSON.stringify(statusPatch(status, node))).not.toContain("addresses");
});

test("amounts that the API writes in another way are the same", () => {
  const status = nodeStatus(description, undefined, 0);
  expect(status.capacity).toMatchObject({ memory: "1048576Ki", "ephemeral-storage": "102400Mi" });
  const asStored = { ...status.capacity, memory: "1Gi", "ephemeral-storage": "100Gi" };
  expect(statusDiffers({ ...status, capacity: asStored, allocatable: asStored }, status)).toBe(false);
});

test("pods can no longer have what was taken from the node's capacity", () => {
  const node = nodeWith((amounts) => ({ allocatable: { ...amounts, "example.com/gpu": "3" } }));
  const status = nodeStatus(description, node, 0);
  expect(statusDiffers(node.status, status)).toBe(true);
  expect(statusPatch(status, node)).toMatchObject({ status: { allocatable: { cpu: "2", "example.com/gpu": null } } });
});

test("a status is written when it changed, and every five minutes all the same", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const failures: unknown[] = [];
  const scope = createScope("kubelet", { clock, onFailure: (_path, error) => failures.push(error) });
  let seen = description;
  const { logger } = silentTelemetry;
  const describe = async (): Promise<NodeDescription> => seen;
  new NodeReporter({ client, clock, prng, logger, frequencyMs: 10_000, describe, onNode: () => undefined }).start(
    scope,
  );
  await clock.advance(15_000);
  const before = client.revision;
  await clock.advance(3_600_000);
  expect(client.revision - before).toBe(12);
  seen = { ...description, pressure: { memory: true, disk: false } };
  await clock.advance(10_000);
  const node = await client.get<Node>(resources.nodes, "one");
  const pressure = node.ok && node.object.status?.conditions?.find(({ type }) => type === "MemoryPressure");
  expect(pressure).toMatchObject({ status: "True" });
  await scope.stop();
  expect(failures).toEqual([]);
});

test("kubelets that lose the API server together do not retry together", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("kubelet", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  const attemptsMs: number[] = [];
  const describe = (): Promise<NodeDescription> => {
    attemptsMs.push(clock.monoMs());
    return Promise.reject(new AppError("api.unreachable", "no API server answered"));
  };
  const options = {
    client: createMemoryApi(clock),
    clock,
    logger: silentTelemetry.logger,
    frequencyMs: 10_000,
    describe,
  };
  for (const seed of [1, 2, 3])
    new NodeReporter({ ...options, prng: createPrng(seed), onNode: () => undefined }).start(scope);
  await clock.advance(20_000);
  const retriesMs = attemptsMs.slice(3);
  expect(retriesMs.length).toBeGreaterThan(15);
  expect(new Set(retriesMs).size).toBe(retriesMs.length);
  await scope.stop();
});

test("a new node learns the range of its pods a moment after the cluster gave it one", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const scope = createScope("kubelet", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  const { logger } = silentTelemetry;
  let known: Node | undefined;
  const describe = async (): Promise<NodeDescription> => description;
  const onNode = (node: Node): void => void (known = node);
  new NodeReporter({ client, clock, prng, logger, frequencyMs: 10_000, describe, onNode }).start(scope);
  await clock.advance(100);
  await client.patch(resources.nodes, "one", { spec: { podCIDR: "10.244.0.0/24" } }, { type: "merge" });
  await clock.advance(1_000);
  expect(known?.spec?.podCIDR).toBe("10.244.0.0/24");
  await scope.stop();
});

test("a new node is ready a moment after its network is up", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const scope = createScope("kubelet", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  const { logger } = silentTelemetry;
  let health: NodeDescription["health"] = { ...description.health, problem: "network not ready" };
  const describe = async (): Promise<NodeDescription> => ({ ...description, health });
  new NodeReporter({ client, clock, prng, logger, frequencyMs: 10_000, describe, onNode: () => undefined }).start(
    scope,
  );
  await clock.advance(100);
  await client.patch(resources.nodes, "one", { spec: { podCIDR: "10.244.0.0/24" } }, { type: "merge" });
  await clock.advance(1_000);
  health = description.health;
  await clock.advance(1_000);
  const node = await client.get<Node>(resources.nodes, "one");
  const ready = node.ok && node.object.status?.conditions?.find(({ type }) => type === "Ready");
  expect(ready).toMatchObject({ status: "True" });
  await scope.stop();
});

test("the Node's features follow an upgrade of the runtime, and a downgrade", () => {
  const features = { supplementalGroupsPolicy: true };
  const node = nodeWith(() => ({}));
  expect(node.status).not.toHaveProperty("features");
  const status = nodeStatus({ ...description, health: { ...description.health, features } }, node, 0);
  expect([status.features, statusDiffers(node.status, status)]).toEqual([features, true]);
  expect(nodeStatus(description, { ...node, status }, 0).features).toEqual({ supplementalGroupsPolicy: false });
});

test("kubeProxyVersion is emptied, and the Node declares its features and its user namespace", () => {
  const status = nodeStatus(
    { ...description, machine: { ...description.machine, isInUserNamespace: true } },
    undefined,
    0,
  );
  expect(statusPatch(status, undefined)).toMatchObject({
    status: { nodeInfo: { kubeProxyVersion: "", runningInUserNamespace: true } },
  });
  expect(status.declaredFeatures).toContain("InPlacePodLevelResourcesVerticalScaling");
  expect(status.declaredFeatures).toEqual(status.declaredFeatures?.toSorted());
});
