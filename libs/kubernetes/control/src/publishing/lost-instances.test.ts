// Proves that the instances of a published Service remove a lost one within seconds, and do not fight over a live one.
import { type EndpointSlice, resources } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createMemoryApi } from "@keelson/memory-api";
import type { NetProbe } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { createInformers } from "../informer/informers.ts";
import { publish } from "./publisher.ts";

async function twoInstances() {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const { logger } = silentTelemetry;
  const unreachable = new Set<string>();
  const probe: NetProbe = { probe: async (target) => (unreachable.has(target) ? "silent" : "accepted") };
  const scopes = ["10.0.0.1", "10.0.0.2"].map((address) => {
    const scope = createScope(address, { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
    const informers = createInformers({ client, clock, prng: createPrng(address), logger });
    const slices = informers.of<EndpointSlice>(resources.endpointslices);
    informers.start(scope);
    const ports = [{ name: "dns", protocol: "TCP", port: 53, realPort: 10_053 }] as const;
    const publication = { namespace: "default", name: "dns", labels: {}, ports, address, instance: address };
    publish({ client, clock, logger, peers: { probe, slices } }, scope, publication);
    return scope;
  });
  const addresses = async (): Promise<readonly string[]> => {
    const listed = await client.list(resources.endpointslices);
    return listed.ok ? listed.object.items.flatMap(({ endpoints }) => endpoints?.[0]?.addresses ?? []) : [];
  };
  await clock.advance(5_000);
  expect(await addresses()).toEqual(["10.0.0.1", "10.0.0.2"]);
  return { client, clock, scopes, unreachable, addresses };
}

it("a lost instance leaves the Service", async () => {
  const { clock, scopes, unreachable, addresses } = await twoInstances();
  await scopes[1]?.stop();
  unreachable.add("10.0.0.2:10053");
  await clock.advance(2_000);
  expect(await addresses()).toEqual(["10.0.0.1"]);
});

it("instances that are alive but cannot reach each other return and stay", async () => {
  const { clock, unreachable, addresses } = await twoInstances();
  unreachable.add("10.0.0.1:10053").add("10.0.0.2:10053");
  await clock.advance(4_000);
  for (let step = 0; step < 40; step++) {
    expect(await addresses()).toHaveLength(2);
    await clock.advance(250);
  }
});

it("a slice that an instance left under an earlier name is removed", async () => {
  const { client, clock, addresses } = await twoInstances();
  const own = await client.get(resources.endpointslices, "default/dns-10.0.0.1");
  if (!own.ok) expect.unreachable(own.status.message);
  const metadata = { name: "dns-dns", namespace: "default", labels: own.object.metadata.labels };
  await client.create(resources.endpointslices, { ...own.object, metadata });
  await clock.advance(1_000);
  expect(await addresses()).toEqual(["10.0.0.1", "10.0.0.2"]);
});
