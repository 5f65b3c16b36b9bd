// Services as objects.
import assert from "node:assert/strict";
import type { V1Service } from "@kubernetes/client-node";
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { namesOf } from "../framework/workloads.ts";

export const tests: Tests = {
  "Services should provide secure master service": async (trial) => {
    const { spec } = await trial.read<V1Service>("/api/v1/namespaces/default/services/kubernetes");
    assert.ok(spec?.ports?.some(({ name, port }) => name === "https" && port === 443));
  },

  "Services should find a service from listing all namespaces": async (trial) => {
    const { items } = await trial.read<{ items: V1Service[] }>("/api/v1/services");
    assert.ok(items.some(({ metadata }) => metadata?.name === "kubernetes" && metadata.namespace === "default"));
  },

  "Services should delete a collection of services": async (trial) => {
    const list = async (): Promise<readonly string[]> =>
      namesOf((await trial.read<{ items: V1Service[] }>("services")).items);
    for (const [name, kind] of [
      ["one", "test"],
      ["two", "test"],
      ["other", "kept"],
    ] as const)
      await trial.create("services", { metadata: { name, labels: { kind } }, spec: { ports: [{ port: 80 }] } });
    assert.equal((await list()).length, 3);
    await trial.remove("services?labelSelector=kind%3Dtest");
    await trial.eventually("one service to be left", async () => (await list()).join() === "other");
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
