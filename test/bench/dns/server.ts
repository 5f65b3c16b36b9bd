// The DNS service on an in-memory cluster, for its benchmark. Reports its port, and then its CPU time on request.
import { createNodeClock, createNodeConnections, createNodeDatagrams, createNodeEntropy } from "@keelson/adapters";
import { resources } from "@keelson/api";
import { createMemoryApi } from "@keelson/control/memory-api";
import { createScope } from "@keelson/process";
import { createDnsService, parseDnsConfig } from "@keelson/service-dns";
import { silentTelemetry } from "@keelson/sim";

export type ServerCost = { readonly cpuMicros: number; readonly rssMb: number };

const clock = createNodeClock();
const client = createMemoryApi(clock);
const namespace = "default";
for (let index = 0; index < Number(process.argv[2]); index++) {
  const clusterIP = `10.96.${index >> 8}.${index & 255}`;
  await client.create(resources.services, { metadata: { name: `service-${index}`, namespace }, spec: { clusterIP } });
}
await client.create(resources.services, { metadata: { name: "headless", namespace }, spec: { clusterIP: "None" } });
await client.create(resources.endpointslices, {
  metadata: { name: "headless-1", namespace, labels: { "kubernetes.io/service-name": "headless" } },
  addressType: "IPv4",
  endpoints: Array.from({ length: 10 }, (_, index) => ({ addresses: [`10.244.1.${index}`] })),
});

const parsed = parseDnsConfig(["--kubeconfig=none", "--port=0", "--forward=none"], {});
if (!parsed.ok) throw new Error(parsed.problems.join("; "));
const service = createDnsService(
  {
    clock,
    entropy: createNodeEntropy(),
    scope: createScope("dns", {
      clock,
      onFailure: (path, error) => process.stderr.write(`${path}: ${String(error)}\n`),
    }),
    telemetry: silentTelemetry,
    datagrams: createNodeDatagrams(),
    connections: createNodeConnections(),
    client,
    instance: "bench",
    servers: () => [],
  },
  parsed.config,
);
await service.start();
process.send?.(Number(service.address.split(":").at(-1)));
process.on("message", () => {
  const { user, system } = process.cpuUsage();
  process.send?.({ cpuMicros: user + system, rssMb: Math.round(process.memoryUsage.rss() / 1e6) } satisfies ServerCost);
});
