// Requests avoid the endpoints on nodes that this machine cannot reach, from the moment that it knows.
import { type EndpointSlice, resources, type Service } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { AvoidedNodes } from "@keelson/reachability";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { byService, Endpoints, serviceOfSlice } from "./endpoints.ts";

test("endpoints on unreachable nodes get no requests while there are others", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const metadata = { namespace: "default", name: "web", labels: { "kubernetes.io/service-name": "web" } };
  await client.create(resources.services, { metadata, spec: { ports: [{ port: 80 }] } });
  await client.create(resources.endpointslices, {
    metadata,
    addressType: "IPv4",
    ports: [{ port: 8080 }],
    endpoints: [1, 2].map((index) => ({ addresses: [`10.0.${index}.2`], nodeName: `n${index}` })),
  });
  const informers = createInformers({ client, clock, prng: createPrng(1), logger: silentTelemetry.logger });
  const listeners: (() => void)[] = [];
  const avoidance = { nodes: AvoidedNodes.none, onChange: (listener: () => void) => void listeners.push(listener) };
  const endpoints = new Endpoints({
    services: informers.of<Service>(resources.services),
    slices: informers.of<EndpointSlice>(resources.endpointslices, { indexes: { [byService]: serviceOfSlice } }),
    clock,
    avoidance,
  });
  informers.start(createScope("test", { clock, onFailure: (_, error) => expect.unreachable(String(error)) }));
  await clock.advance(1_000);
  const without = (...names: string[]): readonly string[] => {
    avoidance.nodes = new AvoidedNodes(
      names.map((name) => ({ name, verdict: "unreachable", addresses: [], isAnnounced: true })),
    );
    for (const listener of listeners) listener();
    return endpoints.inTurn({ service: "default/web", port: 80 }).toSorted();
  };
  const both = ["10.0.1.2:8080", "10.0.2.2:8080"];
  expect(without()).toEqual(both);
  expect(without("n1")).toEqual(["10.0.2.2:8080"]);
  expect(without("n1", "n2")).toEqual(both);
  expect(without()).toEqual(both);
});
