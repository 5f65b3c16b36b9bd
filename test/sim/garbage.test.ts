// Tests that garbage is collected promptly even when the watches of all possible owners are idle, so that only a
// request reveals their revision, and that other objects stay.
import { type Pod, resources } from "@keelson/api";
import { garbageCollector } from "@keelson/controllers";
import { expect, it } from "vitest";
import { createWorld } from "./workload-world.ts";

const left: Pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: {
    name: "left",
    namespace: "default",
    ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "gone", uid: "gone", controller: true }],
  },
  spec: { containers: [{ name: "c", image: "a" }] },
};

it("a pod whose owner went while nobody looked is deleted within seconds", async () => {
  const world = await createWorld([garbageCollector([resources.replicasets, resources.pods])], { kubelet: false });
  await world.api.create(resources.pods, left);
  await world.clock.advance(5_000);
  expect(world.failures).toEqual([]);
  expect(await world.pods()).toEqual([]);
});

it("a cluster role that names an owner in some namespace stays", async () => {
  const world = await createWorld([garbageCollector([resources.deployments, resources.clusterroles])]);
  const reference = { apiVersion: "apps/v1", kind: "Deployment", name: "operator", uid: "u" };
  await world.api.create(resources.clusterroles, {
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "ClusterRole",
    metadata: { name: "operator", ownerReferences: [reference] },
    rules: [],
  });
  await world.clock.advance(10_000);
  expect((await world.api.get(resources.clusterroles, "operator")).ok).toBe(true);
  await world.scope.stop();
});
