// Tests that a pod's requests for an extended resource are met by the devices of a DeviceClass.
import { type Container, type Node, type Pod, resources } from "@keelson/api";
import { deviceTaintEvictionController, resourceClaimController } from "@keelson/controllers";
import "@keelson/cel";
import { expect, onTestFinished, test } from "vitest";
import { startTestScheduler, testNode, type TestOptions, testPod } from "./test-scheduler.ts";

const gpu = "example.com/gpu";
const wanting = (name: string, count: number, resource = gpu): Container => ({
  name,
  resources: { requests: { cpu: "100m", [resource]: String(count) } },
});
const podOf = (name: string, count = 1, resource = gpu): Pod =>
  testPod(name, { containers: [wanting("main", count, resource)] });
const gpuClass = (name: string) => ({ metadata: { name }, spec: { extendedResourceName: gpu } });
const pluginNode: Node = {
  metadata: { name: "plugin" },
  status: { allocatable: { cpu: "4", memory: "8Gi", pods: "50", [gpu]: "1" } },
};

/** `devices` is the number of devices on each node. */
async function start(devices: Readonly<Record<string, number>>, options: TestOptions = {}) {
  const controllers = [resourceClaimController, deviceTaintEvictionController];
  const scheduler = await startTestScheduler({ controllers, ...options });
  onTestFinished(scheduler.stop);
  const { create, list } = scheduler;
  await create(resources.deviceclasses, gpuClass("gpu"));
  for (const [name, length] of Object.entries(devices)) {
    await create(resources.nodes, testNode(name));
    const spec = {
      driver: "gpu.example.com",
      nodeName: name,
      pool: { name, generation: 1, resourceSliceCount: 1 },
      devices: Array.from({ length }, (_, index) => ({ name: `g${index}` })),
    };
    await create(resources.resourceslices, { metadata: { name }, spec });
  }
  const claimStatusOf = async (name: string) =>
    (await list(resources.pods)).find(({ metadata }) => metadata.name === name)?.status?.extendedResourceClaimStatus;
  return { ...scheduler, claimStatusOf, claims: () => list(resources.resourceclaims) };
}

test.each([gpu, "deviceclass.resource.kubernetes.io/gpu"])("a pod that requests %s gets a claim", async (resource) => {
  const { api, claims, claimStatusOf, clock, create, events, metrics, placements } = await start({ n1: 0, n2: 2 });
  await create(resources.pods, podOf("p1", 2, resource), podOf("p2", 1, resource));
  expect(await placements()).toEqual({ p1: "n2", p2: "" });
  expect(events.findLast((text) => text.startsWith("0/"))).toContain("2 cannot allocate all claims");
  const [claim, ...others] = await claims();
  expect(others).toEqual([]);
  expect(claim).toMatchObject({
    metadata: {
      name: expect.stringMatching(/^p1-extended-resources-\w{5}$/),
      annotations: { "resource.kubernetes.io/extended-resource-claim": "true" },
      ownerReferences: [{ kind: "Pod", name: "p1", controller: true }],
    },
    status: {
      reservedFor: [{ name: "p1" }],
      allocation: { devices: { results: [{ device: "g0" }, { device: "g1" }] } },
    },
  });
  expect(await claimStatusOf("p1")).toEqual({
    resourceClaimName: claim?.metadata.name,
    requestMappings: [{ containerName: "main", resourceName: resource, requestName: "container-0-request-1" }],
  });
  expect(metrics.expose()).toMatch(/resourceclaim_creates_total\{.*status="success".*\} 1/);
  const finished = { status: { phase: "Succeeded" } };
  await api.patch(resources.pods, "default/p1", finished, { type: "merge", subresource: "status" });
  await clock.advance(15_000);
  expect((await placements())["p2"]).toBe("n2");
  expect((await claims()).map(({ metadata }) => metadata.ownerReferences?.[0]?.name)).toEqual(["p2"]);
});

test("a node that advertises the resource needs no claim, and gives no more than it advertises", async () => {
  const { claims, claimStatusOf, create, events, placements } = await start({});
  await create(resources.nodes, pluginNode);
  await create(resources.pods, podOf("p1"), podOf("p2"));
  expect([await placements(), await claims(), await claimStatusOf("p1")]).toEqual([
    { p1: "plugin", p2: "" },
    [],
    undefined,
  ]);
  expect(events.join()).toContain(`1 Insufficient ${gpu}`);
});

test.each(["", "kwok-v0.7.0"])("an old kubelet gets no pod with a claim, until it reports %j", async (upgraded) => {
  const { api, clock, create, events, placements } = await start({ n1: 1 });
  const report = async (kubeProxyVersion: string): Promise<void> => {
    const status = { nodeInfo: { kubeletVersion: "v1.37.3", kubeProxyVersion } };
    await api.patch(resources.nodes, "n1", { status }, { type: "merge", subresource: "status" });
    await clock.advance(15_000);
  };
  await report("v1.37.3");
  await create(resources.pods, podOf("p"));
  expect(await placements()).toEqual({ p: "" });
  expect(events.join()).toContain("1 node(s) had a kubelet that does not support extended resource claims");
  await report(upgraded);
  expect(await placements()).toEqual({ p: "n1" });
});

test("a pending pod is scheduled when a class begins to provide its resource, and the newest class counts", async () => {
  const { claims, create, placements } = await start({ n1: 2 });
  const tpu = { extendedResourceName: "example.com/tpu" };
  await create(resources.pods, podOf("p1", 1, tpu.extendedResourceName));
  await create(resources.deviceclasses, { metadata: { name: "older" }, spec: tpu });
  await create(resources.deviceclasses, { metadata: { name: "younger" }, spec: tpu });
  await create(resources.pods, podOf("p2", 1, tpu.extendedResourceName));
  expect(await placements()).toEqual({ p1: "n1", p2: "n1" });
  const classes = (await claims()).map(({ spec }) => spec.devices.requests?.[0]?.exactly?.deviceClassName);
  expect(classes).toEqual(["older", "younger"]);
});

test("init containers use the devices of later containers, and share what they need beyond those", async () => {
  const { claims, claimStatusOf, create } = await start({ n1: 5 });
  const sidecar = { ...wanting("sidecar", 1), restartPolicy: "Always" };
  const initContainers = [wanting("small", 1), wanting("large", 5), sidecar, wanting("late", 3)];
  await create(resources.pods, testPod("p", { initContainers, containers: [wanting("main", 2)] }));
  const requests = (await claims())[0]?.spec.devices.requests ?? [];
  expect(requests.map(({ name, exactly }) => `${name}=${exactly?.count}`)).toEqual([
    "container-1-request-1=2",
    "container-2-request-1=1",
    "container-4-request-1=2",
  ]);
  const mappings = (await claimStatusOf("p"))?.requestMappings ?? [];
  expect(
    mappings.map(({ containerName, requestName }) => `${containerName}:${requestName.split("-")[1]}`).join(" "),
  ).toBe("sidecar:2 main:4 small:2 large:2 large:4 large:1 late:4 late:1");
});

test("a create whose response was lost leaves one claim", async () => {
  const { api, claims, clock, create, placements } = await start({ n1: 2 });
  let creates = 0;
  api.lost = (verb, type) =>
    verb === "create" && type.kind === "ResourceClaim" && ++creates === 1 ? 20_000 : undefined;
  await create(resources.pods, podOf("p"));
  await clock.advance(60_000);
  expect([creates, await placements(), (await claims()).length]).toEqual([2, { p: "n1" }, 1]);
});

test("after a failed binding, the claim is deleted with its node, and made again for another", async () => {
  let isRefusing = true;
  const { api, claims, claimStatusOf, clock, create, placements } = await start(
    { n1: 1 },
    {
      client: (real) => ({
        createSubresource: async (...args) =>
          isRefusing
            ? { ok: false, status: { code: 403, reason: "Forbidden", message: "no" } }
            : real.createSubresource(...args),
      }),
    },
  );
  await create(resources.pods, podOf("p"));
  expect([(await claims()).length, await claimStatusOf("p")]).toEqual([1, expect.anything()]);
  await api.delete(resources.nodes, "n1", {});
  isRefusing = false;
  await create(resources.nodes, pluginNode);
  await clock.advance(60_000);
  // The pod's status still names the claim, which a kubelet with a device plugin would wait for.
  expect([await placements(), await claims()]).toEqual([{ p: "" }, []]);
  await create(resources.nodes, testNode("n1"));
  await clock.advance(60_000);
  const [again] = await claims();
  expect([await placements(), again?.metadata.name]).toEqual([
    { p: "n1" },
    (await claimStatusOf("p"))?.resourceClaimName,
  ]);
});

test.each([
  ["MostAllocated", "small"],
  ["LeastAllocated", "large"],
])("%s scores a node by its devices", async (type, node) => {
  const args = { scoringStrategy: { type, resources: [{ name: gpu }] } };
  const file = { profiles: [{ pluginConfig: [{ name: "NodeResourcesFit", args }] }] };
  const { create, placements } = await start({ small: 3, large: 16 }, { file });
  await create(resources.pods, podOf("p1"), podOf("p2"));
  expect(await placements()).toEqual({ p1: node, p2: node });
});

test("without DynamicResources in the profile, no pod is bound without its devices", async () => {
  const file = { profiles: [{ plugins: { multiPoint: { disabled: [{ name: "DynamicResources" }] } } }] };
  const { create, placements } = await start({ n1: 1 }, { file });
  await create(resources.pods, podOf("p"));
  expect(await placements()).toEqual({ p: "" });
});

test("a NoExecute taint evicts a pod that has the device through an extended resource", async () => {
  const { create, list } = await start({ n1: 1 });
  await create(resources.pods, podOf("p"));
  const spec = { deviceSelector: {}, taint: { key: "broken", effect: "NoExecute" } };
  await create(resources.devicetaintrules, { metadata: { name: "broken" }, spec });
  expect((await list(resources.pods))[0]?.metadata.deletionTimestamp).toBeDefined();
});
