// Proves how many workers run DNS, and that a worker gets queries only while it is chosen and answers.
import { type Node, resources } from "@keelson/api";
import { createMemoryApi } from "@keelson/memory-api";
import type { Clock, NetProbe } from "@keelson/ports";
import { expect, test } from "vitest";
import { encodeReport, reportAnnotation } from "../status/machine-report.ts";
import { scaleDns } from "./scale-dns.ts";
import { chooseWorkers, defaultScaling, dnsAnnotation, parseScaling } from "./worker-selection.ts";

/** The first is a control plane. */
function nodesOf(count: number, cpu = "2"): readonly Node[] {
  return Array.from({ length: count }, (_, i) => {
    const [role, address] = [i === 0 ? "control-plane" : "worker", `10.0.0.${i + 1}`] as const;
    const report = encodeReport({ role, address, version: "1", notReady: [], warnings: [] });
    return {
      metadata: { name: `n${i}`, uid: `${i}`, annotations: { [reportAnnotation]: report } },
      status: {
        allocatable: { cpu },
        addresses: [{ type: "InternalIP", address }],
        conditions: [{ type: "Ready", status: "True" }],
      },
    };
  });
}

test("there is one server for 16 nodes or 256 cores, and the control planes count", () => {
  const count = (nodes: readonly Node[], more = {}, version = "1") =>
    chooseWorkers(nodes, { ...defaultScaling, ...more }, version).length;
  expect([16, 17, 100].map((nodes) => count(nodesOf(nodes)))).toEqual([0, 1, 6]);
  expect(count(nodesOf(8, "95500m"))).toBe(2);
  expect([count(nodesOf(100), { max: 3 }), count(nodesOf(3), { min: 5 }), count(nodesOf(100), {}, "2")]).toEqual([
    2, 2, 0,
  ]);
});

test("settings are upstream's, and others are rejected by name", () => {
  expect(parseScaling({ linear: '{"nodesPerReplica":4,"preventSinglePointFailure":true}' })).toMatchObject({
    nodesPerReplica: 4,
    min: 2,
  });
  expect(
    [{ ladder: "{}" }, { linear: '{"max":"3"}' }, { linear: "{" }].map((data) => parseScaling(data as never)),
  ).toEqual(["ladder is not supported", "max must be a number, 0 or greater", "linear must be a JSON object"]);
});

test("a worker is published once it answers, and replaced when it is cordoned", async () => {
  const client = createMemoryApi({ wallMs: () => 0 } as Clock);
  for (const node of nodesOf(3)) await client.create(resources.nodes, node);
  const metadata = { namespace: "kube-system", name: "kube-dns-autoscaler" };
  await client.create(resources.configmaps, { metadata, data: { linear: '{"min":2}' } });
  const pass = async (answer: string, isDisabled = false) => {
    const netProbe = { probe: async () => answer } as unknown as NetProbe;
    const { silent } = await scaleDns({ client, netProbe, version: "1", port: 53, isDisabled });
    const [nodes, slices] = [await client.list(resources.nodes), await client.list(resources.endpointslices)];
    const marked = nodes.ok ? nodes.object.items.filter((node) => node.metadata.annotations?.[dnsAnnotation]) : [];
    const published = slices.ok ? slices.object.items.map(({ endpoints }) => endpoints[0]?.nodeName) : [];
    return { marked: marked.map((node) => node.metadata.name), silent, published };
  };
  expect(await pass("refused")).toEqual({ marked: ["n1"], silent: ["n1"], published: [] });
  expect(await pass("accepted")).toEqual({ marked: ["n1"], silent: [], published: ["n1"] });
  await client.patch(resources.nodes, "n1", { spec: { unschedulable: true } }, { type: "merge" });
  expect(await pass("accepted")).toEqual({ marked: ["n2"], silent: [], published: ["n2"] });
  expect(await pass("accepted", true)).toEqual({ marked: [], silent: [], published: [] });
});
