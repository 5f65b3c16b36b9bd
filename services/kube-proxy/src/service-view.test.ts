// Proves that no Service takes the addresses and ports that machines need to reach the control plane.
import { resources, type Service } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { ServiceView } from "./service-view.ts";

async function start(spec: Service["spec"], status: Service["status"] = {}) {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const informers = createInformers({ client, clock, prng: createPrng("1"), logger: silentTelemetry.logger });
  const view = new ServiceView(informers, "n1", () => undefined, {
    reservedPorts: [2379],
    onReserved: () => undefined,
  });
  informers.start(createScope("test", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) }));
  const metadata = { name: "web", namespace: "default" };
  const made = await client.create(resources.services, { metadata, spec: { clusterIP: "10.96.0.9", ...spec } });
  if (made.ok) await client.update(resources.services, { ...made.object, status }, { subresource: "status" });
  const claimed = async (): Promise<unknown> => {
    await clock.advance(1_000);
    const forwards = view.takeChanges().get("default/web");
    return forwards?.map(({ externalIps, nodePort }) => [
      ...externalIps,
      ...(nodePort === undefined ? [] : [nodePort]),
    ]);
  };
  return { client, claimed };
}

it("stored loopback, unspecified and link-local addresses are skipped", async () => {
  const externalIPs = ["127.0.0.1", "0.0.0.0", "169.254.0.7", "192.0.2.1"];
  const status = { loadBalancer: { ingress: [{ ip: "127.0.0.2" }, { ip: "192.0.2.2" }] } };
  const { claimed } = await start({ type: "LoadBalancer", externalIPs, ports: [{ port: 7443 }] }, status);
  expect(await claimed()).toEqual([["192.0.2.1", "192.0.2.2"]]);
});

it("a reserved port is taken back when its address becomes a node's", async () => {
  const ports = [2379, 80].map((port) => ({ name: `p${port}`, port }));
  const { client, claimed } = await start({ externalIPs: ["192.0.2.1"], ports });
  expect(await claimed()).toEqual([["192.0.2.1"], ["192.0.2.1"]]);
  const status = { addresses: [{ type: "InternalIP", address: "192.0.2.1" }] };
  const node = await client.create(resources.nodes, { metadata: { name: "n2" } });
  if (node.ok) await client.update(resources.nodes, { ...node.object, status }, { subresource: "status" });
  expect(await claimed()).toEqual([[], ["192.0.2.1"]]);
});

it("an API server's port is reserved, also as a node port", async () => {
  const ports = [{ port: 30_443, nodePort: 30_443 }];
  const { client, claimed } = await start({ type: "NodePort", externalIPs: ["192.0.2.1"], ports });
  expect(await claimed()).toEqual([["192.0.2.1", 30_443]]);
  await client.create(resources.endpointslices, {
    metadata: { name: "kubernetes", namespace: "default", labels: { "kubernetes.io/service-name": "kubernetes" } },
    addressType: "IPv4",
    endpoints: [{ addresses: ["192.0.2.1"] }],
    ports: [{ port: 30_443 }],
  });
  expect(await claimed()).toEqual([[]]);
});
