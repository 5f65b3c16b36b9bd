// Tests when pods may be evicted: never because all nodes became unreachable at once, after their toleration of a
// manual taint expires, and through the Eviction API only within the disruption budget.
import { formatTime, resources, type Deployment, type ObjectLike, type PodSpec, type ResourceType } from "@keelson/api";
import {
  deploymentController,
  disruptionController,
  nodeLifecycleController,
  replicaSetController,
  taintEvictionController,
} from "@keelson/controllers";
import { expect, it } from "vitest";
import { createWorld, type World } from "./workload-world.ts";

const podSpec = (image: string): PodSpec => ({ containers: [{ name: "c", image }] });
const statusOf = async (world: World, type: ResourceType, key: string): Promise<unknown> => {
  const got = await world.api.get<ObjectLike & { readonly status?: unknown }>(type, key);
  return got.ok ? got.object.status : got.status.reason;
};

it("when all nodes fall silent, no pod is evicted; when one speaks again, those of the others are", async () => {
  const nodes = nodeLifecycleController({ monitorGraceMs: 40_000, startupGraceMs: 60_000 });
  const world = await createWorld([nodes, taintEvictionController], { kubelet: false });
  const tolerations = [
    { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", tolerationSeconds: 300 },
  ];
  const ready = (): object => ({
    conditions: [{ type: "Ready", status: "True", lastHeartbeatTime: formatTime(world.clock.wallMs()) }],
  });
  for (const name of ["n1", "n2"]) {
    await world.api.create(resources.nodes, { apiVersion: "v1", kind: "Node", metadata: { name }, status: ready() });
    await world.api.create(resources.pods, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, namespace: "default" },
      spec: { ...podSpec("a"), nodeName: name, tolerations },
      status: { phase: "Running" },
    });
  }
  const going = async (): Promise<(string | undefined)[]> =>
    (await world.pods()).filter(({ metadata }) => metadata.deletionTimestamp).map(({ metadata }) => metadata.name);
  await world.clock.advance(1_200_000);
  expect(await going()).toEqual([]);
  for (let i = 0; i < 40; i++) {
    await world.api.patch(resources.nodes, "n1", { status: ready() }, { type: "merge", subresource: "status" });
    await world.clock.advance(10_000);
  }
  expect(await going()).toEqual(["n2"]);
  await world.scope.stop();
});

it("a taint without a time is tolerated for as long as is said", async () => {
  const nodes = nodeLifecycleController({ monitorGraceMs: 400_000, startupGraceMs: 400_000 });
  const world = await createWorld([nodes, taintEvictionController], { kubelet: false });
  const tolerations = [{ key: "by-hand", operator: "Exists", effect: "NoExecute", tolerationSeconds: 60 }];
  await world.api.create(resources.nodes, {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "n" },
    spec: { taints: [{ key: "by-hand", effect: "NoExecute" }] },
  });
  await world.api.create(resources.pods, {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "p", namespace: "default" },
    spec: { ...podSpec("a"), nodeName: "n", tolerations },
  });
  const isGoing = async (): Promise<boolean> =>
    (await world.pods()).every(({ metadata }) => typeof metadata.deletionTimestamp === "string");
  await world.clock.advance(50_000);
  expect(await isGoing()).toBe(false);
  await world.clock.advance(20_000);
  expect(await isGoing()).toBe(true);
  await world.scope.stop();
});

it("a disruption budget says how many pods may go", async () => {
  const world = await createWorld([deploymentController, replicaSetController, disruptionController]);
  const deployment: Deployment = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web", namespace: "default" },
    spec: {
      replicas: 4,
      selector: { matchLabels: { app: "web" } },
      template: { metadata: { labels: { app: "web" } }, spec: podSpec("a") },
    },
  };
  await world.api.create(resources.deployments, deployment);
  for (const [name, rule] of Object.entries({ a: { minAvailable: 3 }, b: { maxUnavailable: "50%" } }))
    await world.api.create(resources.poddisruptionbudgets, {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata: { name, namespace: "default" },
      spec: { selector: { matchLabels: { app: "web" } }, ...rule },
    });
  await world.clock.advance(10_000);
  const wanted = { currentHealthy: 4, expectedPods: 4, observedGeneration: 1 };
  expect(await statusOf(world, resources.poddisruptionbudgets, "default/a")).toMatchObject({
    ...wanted,
    desiredHealthy: 3,
    disruptionsAllowed: 1,
  });
  expect(await statusOf(world, resources.poddisruptionbudgets, "default/b")).toMatchObject({
    ...wanted,
    desiredHealthy: 2,
    disruptionsAllowed: 2,
  });
  await world.scope.stop();
});
