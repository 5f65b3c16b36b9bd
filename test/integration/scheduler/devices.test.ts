// Tests dynamic resource allocation from template to release, with the scheduler and the controllers together.
import { type Device, type DeviceClaim, type Pod, resources } from "@keelson/api";
import { deviceTaintEvictionController, resourceClaimController } from "@keelson/controllers";
import "@keelson/cel";
import { expect, test } from "vitest";
import { startTestScheduler, testNode, testPod } from "./test-scheduler.ts";

const driver = "gpu.example.com";
const gpu = (name: string, more: Partial<Device> = {}, numa = 0): Device => ({
  name,
  attributes: { numa: { int: numa }, driverVersion: { version: "1.2.0" } },
  capacity: { memory: { value: "16Gi" } },
  ...more,
});
const request = (name: string, more: object = {}) => ({ name, exactly: { deviceClassName: "gpu", ...more } });
const where = (expression: string) => ({ selectors: [{ cel: { expression } }] });
const fromTemplate = (name: string): Pod =>
  testPod(name, { resourceClaims: [{ name: "c", resourceClaimTemplateName: "t" }] });

async function start(
  devices: readonly Device[],
  claim: DeviceClaim = { requests: [request("r")] },
  slice: object = {},
) {
  const scheduler = await startTestScheduler({ controllers: [resourceClaimController, deviceTaintEvictionController] });
  const { create, list } = scheduler;
  await create(resources.deviceclasses, { metadata: { name: "gpu" }, spec: where(`device.driver == "${driver}"`) });
  await create(resources.nodes, testNode("n1"), testNode("n2"));
  const spec = { driver, nodeName: "n2", pool: { name: "p", generation: 1, resourceSliceCount: 1 }, devices, ...slice };
  await create(resources.resourceslices, { metadata: { name: "s" }, spec });
  const metadata = { namespace: "default", name: "t" };
  await create(resources.resourceclaimtemplates, { metadata, spec: { spec: { devices: claim } } });
  const allocated = async (): Promise<string[]> =>
    (await list(resources.resourceclaims))
      .flatMap(({ status }) => status?.allocation?.devices?.results ?? [])
      .map((result) => `${result.request}=${result.device}`)
      .sort();
  const finish = async (name: string): Promise<void> => {
    const options = { type: "merge", subresource: "status" } as const;
    await scheduler.api.patch(resources.pods, `default/${name}`, { status: { phase: "Succeeded" } }, options);
    await scheduler.clock.advance(15_000);
  };
  return { ...scheduler, allocated, finish };
}

test("each pod gets a device of its own, and a waiting pod gets the one that a finished pod had", async () => {
  const { allocated, create, events, finish, list, placements, stop } = await start([gpu("a"), gpu("b")]);
  await create(resources.pods, fromTemplate("p1"), fromTemplate("p2"));
  await create(resources.pods, fromTemplate("p3"));
  expect([await placements(), await allocated()]).toEqual([{ p1: "n2", p2: "n2", p3: "" }, ["r=a", "r=b"]]);
  expect(events.at(-1)).toContain("2 cannot allocate all claims");
  await finish("p1");
  expect([(await placements())["p3"], await allocated()]).toEqual(["n2", ["r=a", "r=b"]]);
  expect(await list(resources.resourceclaims)).toHaveLength(2);
  await stop();
});

test("pods share a claim, which is deallocated after the last of them", async () => {
  const { allocated, clock, create, finish, list, placements, stop } = await start([gpu("a"), gpu("b")]);
  const metadata = { namespace: "default", name: "shared" };
  await create(resources.resourceclaims, { metadata, spec: { devices: { requests: [request("r")] } } });
  const resourceClaims = [{ name: "c", resourceClaimName: "shared" }];
  await create(resources.pods, testPod("p1", { resourceClaims }), testPod("p2", { resourceClaims }));
  await finish("p1");
  expect([await placements(), await allocated()]).toEqual([{ p1: "n2", p2: "n2" }, ["r=a"]]);
  await finish("p2");
  await clock.advance(30_000);
  const [claim] = await list(resources.resourceclaims);
  expect([claim?.status?.allocation, claim?.metadata.finalizers ?? []]).toEqual([undefined, []]);
  await stop();
});

test("a device whose allocation got no response goes to no other claim", async () => {
  const { allocated, api, clock, create, stop } = await start([gpu("a")]);
  let updates = 0;
  api.lost = (verb, type) =>
    verb === "update" && type.kind === "ResourceClaim" && ++updates === 2 ? 20_000 : undefined;
  await create(resources.pods, fromTemplate("p1"), fromTemplate("p2"));
  await clock.advance(90_000);
  expect([updates > 2, await allocated()]).toEqual([true, ["r=a"]]);
  await stop();
});

const of = (name: string): string => `device.attributes["${driver}"].${name}`;
const tainted = gpu("a", { taints: [{ key: "hot", effect: "NoSchedule" }] });
const shareable = gpu("a", {
  allowMultipleAllocations: true,
  capacity: { memory: { value: "16Gi", requestPolicy: { default: "2Gi", validRange: { min: "2Gi", step: "4Gi" } } } },
});
const memory = (size: string) => ({ capacity: { requests: { memory: size } } });
const fractional = gpu("a", {
  allowMultipleAllocations: true,
  capacity: { memory: { value: "1", requestPolicy: { default: "250m", validRange: { min: "250m", step: "250m" } } } },
});
const shares = (...sizes: readonly string[]): DeviceClaim => ({
  requests: sizes.map((size, index) => request(`r${index}`, memory(size))),
});
const unruled = (name: string): Device => gpu(name, { allowMultipleAllocations: true });
const counters = (value: string) => ({ counters: { memory: { value } } });
const part = (name: string, size: string): Device =>
  gpu(name, { consumesCounters: [{ counterSet: "card", ...counters(size) }] });
const mixed = [gpu("a"), gpu("b", {}, 1), gpu("c", {}, 1)];
const numa = `${driver}/numa`;
const alternatives = [4, 1].map((count) => ({ name: `x${count}`, deviceClassName: "gpu", count }));
const many = Array.from({ length: 60 }, (_, index) => gpu(`g${index}`));

test.each<[string, readonly Device[], DeviceClaim, readonly string[] | string, object?]>([
  ["attributes", mixed, { requests: [request("r", where(`${of("numa")} == 1`))] }, ["r=b"]],
  [
    "versions, quantities and unknown domains",
    mixed,
    {
      requests: [
        request(
          "r",
          where(`${of("driverVersion")}.isGreaterThan(semver("1.1.9")) && !has(device.attributes["other"].x)`),
        ),
        request("s", where(`device.capacity["${driver}"].memory.compareTo(quantity("10Gi")) >= 0`)),
      ],
    },
    ["r=a", "s=b"],
  ],
  [
    "a failing expression",
    mixed,
    { requests: [request("r", where(`${of("colour")} == 1`))] },
    "CEL runtime error: no such key: colour",
  ],
  [
    "a missing class",
    mixed,
    { requests: [request("r", { deviceClassName: "tpu" })] },
    "device class tpu does not exist",
  ],
  ["all devices", mixed, { requests: [request("r", { allocationMode: "All" })] }, ["r=a", "r=b", "r=c"]],
  [
    "a matching attribute",
    mixed,
    { requests: [request("r"), request("s")], constraints: [{ matchAttribute: numa }] },
    ["r=b", "s=c"],
  ],
  [
    "a distinct attribute",
    mixed,
    { requests: [request("r", { count: 3 })], constraints: [{ distinctAttribute: numa }] },
    "cannot allocate",
  ],
  ["alternatives", mixed, { requests: [{ name: "r", firstAvailable: alternatives }] }, ["r/x1=a"]],
  ["admin access", [gpu("a")], { requests: [request("r"), request("s", { adminAccess: true })] }, ["r=a", "s=a"]],
  ["a taint", [tainted, gpu("b")], { requests: [request("r")] }, ["r=b"]],
  [
    "a toleration",
    [tainted],
    { requests: [request("r", { tolerations: [{ key: "hot", operator: "Exists" }] })] },
    ["r=a"],
  ],
  [
    "shares that fit",
    [shareable],
    { requests: [request("r", memory("7Gi")), request("s", memory("5Gi"))] },
    ["r=a", "s=a"],
  ],
  [
    "shares that are rounded up",
    [shareable],
    { requests: [request("r", memory("7Gi")), request("s", memory("7Gi"))] },
    "cannot allocate",
  ],
  ["fractional shares", [fractional], shares("300m", "0.5"), ["r0=a", "r1=a"]],
  ["fractional shares that are rounded up", [fractional], shares("300m", "501m"), "cannot allocate"],
  ["a share beyond 64 bits", [shareable], shares("18446744073709551617"), "cannot allocate"],
  ["a negative share", [unruled("a")], shares("-16Gi", "16Gi", "16Gi"), "cannot allocate"],
  [
    "all devices, of which one is exhausted",
    [unruled("a"), unruled("b")],
    { requests: [request("r", memory("16Gi")), request("s", { allocationMode: "All", ...memory("1Gi") })] },
    "cannot allocate",
  ],
  [
    "a distinct attribute among the shares of one request",
    [unruled("a"), unruled("b")],
    { requests: [request("r", { count: 2, ...memory("1Gi") })], constraints: [{ distinctAttribute: numa }] },
    "cannot allocate",
  ],
  [
    "shared counters",
    [part("whole", "16Gi"), part("left", "8Gi"), part("right", "8Gi")],
    { requests: [request("r", { count: 2 })] },
    ["r=left", "r=right"],
    { sharedCounters: [{ name: "card", ...counters("16Gi") }] },
  ],
  [
    "an incomplete pool",
    mixed,
    { requests: [request("r")] },
    "cannot allocate",
    { pool: { name: "p", generation: 1, resourceSliceCount: 2 } },
  ],
  [
    "an endless search",
    many,
    { requests: [request("r", { count: 20 }), request("s", where("false"))] },
    "too many device combinations",
  ],
])("allocation with %s", async (_, devices, claim, expected, slice) => {
  const { allocated, create, events, stop } = await start(devices, claim, slice);
  await create(resources.pods, fromTemplate("p"));
  if (typeof expected === "string") expect(events.at(-1)).toContain(expected);
  expect(await allocated()).toEqual(typeof expected === "string" ? [] : expected);
  await stop();
});

test("a NoExecute rule evicts only the pod that has the device", async () => {
  const { create, list, stop } = await start([gpu("a"), gpu("b")]);
  for (const name of ["p1", "p2"]) await create(resources.pods, fromTemplate(name));
  const spec = { deviceSelector: { device: "b" }, taint: { key: "broken", effect: "NoExecute" } };
  await create(resources.devicetaintrules, { metadata: { name: "broken" }, spec });
  const evicted = (await list(resources.pods)).filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  expect(evicted.map(({ metadata }) => metadata.name)).toEqual(["p2"]);
  await stop();
});

test("a generated claim does not block the deletion of its pod", async () => {
  const { create, list, stop } = await start([gpu("a")]);
  await create(resources.pods, fromTemplate("p"));
  const [owner] = (await list(resources.resourceclaims))[0]?.metadata.ownerReferences ?? [];
  expect([owner?.name, owner?.controller, owner?.blockOwnerDeletion]).toEqual(["p", true, undefined]);
  await stop();
});

test("the node that satisfies an earlier alternative is preferred to an emptier one", async () => {
  const claim = {
    requests: [
      { name: "r", firstAvailable: [2, 1].map((count) => ({ name: `x${count}`, deviceClassName: "gpu", count })) },
    ],
  };
  const { allocated, create, stop } = await start([gpu("a"), gpu("b")], claim);
  const pool = { name: "q", generation: 1, resourceSliceCount: 1 };
  await create(resources.resourceslices, {
    metadata: { name: "q" },
    spec: { driver, nodeName: "n1", pool, devices: [gpu("z")] },
  });
  await create(resources.pods, testPod("busy", { nodeName: "n2" }, "1"), fromTemplate("p"));
  expect(await allocated()).toEqual(["r/x2=a", "r/x2=b"]);
  await stop();
});

test("an allocation has each configuration once, and names no requests for one that applies to all", async () => {
  const config = (id: string, requests?: readonly string[]) => ({
    opaque: { driver, parameters: { id } },
    ...(requests && { requests }),
  });
  const ofClass = (name: string) => request(name, { deviceClassName: "configured" });
  const claim = {
    requests: [
      ofClass("r"),
      ofClass("s"),
      { name: "t", firstAvailable: ["x", "y"].map((name) => ({ name, deviceClassName: "configured" })) },
    ],
    config: [config("all", ["r", "s", "t/x"]), config("some", ["r", "s"]), config("unused", ["t/y"])],
  };
  const { create, list, stop } = await start(mixed, claim);
  await create(resources.deviceclasses, { metadata: { name: "configured" }, spec: { config: [config("class")] } });
  await create(resources.pods, fromTemplate("p"));
  expect((await list(resources.resourceclaims))[0]?.status?.allocation?.devices?.config).toEqual([
    { source: "FromClass", ...config("class") },
    { source: "FromClaim", ...config("all") },
    { source: "FromClaim", ...config("some", ["r", "s"]) },
  ]);
  await stop();
});

test("a reservation that is not a pod's stays, and keeps the allocation", async () => {
  const { allocated, api, create, finish, list, stop } = await start([gpu("a")]);
  await create(resources.pods, fromTemplate("p"));
  const [claim] = await list(resources.resourceclaims);
  const foreign = { apiGroup: "example.com", resource: "machines", name: "m", uid: "m" };
  const status = { reservedFor: [foreign, ...(claim?.status?.reservedFor ?? [])] };
  await api.patch(
    resources.resourceclaims,
    `default/${claim?.metadata.name}`,
    { status },
    { type: "merge", subresource: "status" },
  );
  await finish("p");
  expect([(await list(resources.resourceclaims))[0]?.status?.reservedFor, await allocated()]).toEqual([
    [foreign],
    ["r=a"],
  ]);
  await stop();
});

test("a rule previews its evictions, and reports EvictionInProgress until they are done", async () => {
  const tolerations = [{ key: "broken", operator: "Exists", effect: "NoExecute", tolerationSeconds: 100 }];
  const { api, clock, create, list, stop } = await start(mixed, { requests: [request("r", { tolerations })] });
  const metadata = { namespace: "default", name: "intolerant" };
  await create(resources.resourceclaims, { metadata, spec: { devices: { requests: [request("r")] } } });
  await create(
    resources.pods,
    fromTemplate("p1"),
    testPod("p2", { resourceClaims: [{ name: "c", resourceClaimName: "intolerant" }] }),
  );
  const conditionAfter = async (ms: number): Promise<string> => {
    await clock.advance(ms);
    const [one] = (await list(resources.devicetaintrules))[0]?.status?.conditions ?? [];
    return `${one?.type}=${one?.status} ${one?.reason}: ${one?.message}`;
  };
  const spec = { deviceSelector: { driver }, taint: { key: "broken", effect: "None" } };
  await create(resources.devicetaintrules, { metadata: { name: "broken" }, spec });
  expect(await conditionAfter(5_000)).toContain(
    "EvictionInProgress=False NoEffect: 3 published devices selected. 2 allocated devices selected. 2 pods would be evicted in 1 namespace if",
  );
  const taint = { effect: "NoExecute", timeAdded: new Date(clock.wallMs()).toISOString() };
  await api.patch(resources.devicetaintrules, "broken", { spec: { taint } }, { type: "merge" });
  expect(await conditionAfter(10_000)).toBe(
    "EvictionInProgress=True PodsPendingEviction: 1 pod needs to be evicted in 1 namespace. 1 pod evicted since starting the controller.",
  );
  expect(await conditionAfter(100_000)).toBe(
    "EvictionInProgress=False Completed: 2 pods evicted since starting the controller.",
  );
  await stop();
});
