// Services as objects.
import assert from "node:assert/strict";
import type { V1Service } from "@kubernetes/client-node";
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { namesOf } from "../framework/workloads.ts";

export const tests: Tests = {
  "Services should provide secure master service": async (context) => {
    const { spec } = await context.read<V1Service>("/api/v1/namespaces/default/services/kubernetes");
    assert.ok(spec?.ports?.some(({ name, port }) => name === "https" && port === 443));
  },

  "Services should find a service from listing all namespaces": async (context) => {
    const { items } = await context.read<{ items: V1Service[] }>("/api/v1/services");
    assert.ok(items.some(({ metadata }) => metadata?.name === "kubernetes" && metadata.namespace === "default"));
  },

  "Services should delete a collection of services": async (context) => {
    const list = async (): Promise<readonly string[]> =>
      namesOf((await context.read<{ items: V1Service[] }>("services")).items);
    for (const [name, kind] of [
      ["one", "test"],
      ["two", "test"],
      ["other", "kept"],
    ] as const)
      await context.create("services", { metadata: { name, labels: { kind } }, spec: { ports: [{ port: 80 }] } });
    assert.equal((await list()).length, 3);
    await context.remove("services?labelSelector=kind%3Dtest");
    await context.eventually("one service to be left", async () => (await list()).join() === "other");
  },

  "Services should complete a service status lifecycle": supportsOperations({
    at: "api/v1",
    resource: "services",
    // No controller handles this class, so only the test writes the status.
    object: {
      spec: {
        type: "LoadBalancer",
        loadBalancerClass: "conformance.keelson.dev/none",
        allocateLoadBalancerNodePorts: false,
        ports: [{ name: "http", port: 80 }],
      },
    },
    status: {
      loadBalancer: { ingress: [{ ip: "203.0.113.1" }] },
      conditions: [{ type: "StatusUpdate", status: "True", reason: "Test", message: "Set by a test" }],
    },
  }),
};
