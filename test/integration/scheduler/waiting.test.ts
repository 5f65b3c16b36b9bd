// Tests the pods that wait on a node: for the binding conditions of their devices, for their volumes, or for victims.
import { type Device, type Pod, resources } from "@keelson/api";
import { resourceClaimController } from "@keelson/controllers";
import "@keelson/cel";
import { expect, onTestFinished, test } from "vitest";
import { startTestScheduler, testNode, type TestOptions, testPod } from "./test-scheduler.ts";

const driver = "fabric.example.com";
const attached: Device = {
  name: "a",
  bindingConditions: ["Attached", "Powered"],
  bindingFailureConditions: ["Broken"],
};
const user = (name: string): Pod => testPod(name, { resourceClaims: [{ name: "c", resourceClaimName: "c" }] });
const ofStatus = { type: "merge", subresource: "status" } as const;

async function start(options: TestOptions = {}) {
  const scheduler = await startTestScheduler({ controllers: [resourceClaimController], ...options });
  onTestFinished(scheduler.stop);
  await scheduler.create(resources.nodes, testNode("n1"), testNode("n2"));
  /** Where each pod is bound, or `~` and the node that it waits on. */
  const places = async (): Promise<string[]> =>
    (await scheduler.list(resources.pods)).map(
      ({ spec, status }) => spec?.nodeName ?? `~${status?.nominatedNodeName ?? ""}`,
    );
  return { ...scheduler, places };
}

/** The devices can be reached from all nodes. */
async function startWithDevices(devices: readonly Device[], options: TestOptions = {}) {
  const scheduler = await start(options);
  const { api, clock, create, list } = scheduler;
  await create(resources.deviceclasses, { metadata: { name: "fabric" }, spec: {} });
  const pool = { name: "p", generation: 1, resourceSliceCount: 1 };
  await create(resources.resourceslices, { metadata: { name: "s" }, spec: { driver, allNodes: true, pool, devices } });
  const spec = { devices: { requests: [{ name: "r", exactly: { deviceClassName: "fabric" } }] } };
  await create(resources.resourceclaims, { metadata: { namespace: "default", name: "c" }, spec });
  const report = async (...types: readonly string[]): Promise<void> => {
    const conditions = types.map((type) => ({ type, status: "True" }));
    const status = { devices: [{ driver, pool: "p", device: "a", conditions }] };
    await api.patch(resources.resourceclaims, "default/c", { status }, ofStatus);
    await clock.advance(500);
  };
  return { ...scheduler, report, claimStatus: async () => (await list(resources.resourceclaims))[0]?.status };
}

test("a pod is bound to its nominated node once all binding conditions are true", async () => {
  const { api, claimStatus, clock, create, metrics, places, report } = await startWithDevices([attached]);
  await create(resources.pods, user("p"));
  const [waiting = ""] = await places();
  expect(waiting).toMatch(/^~n[12]$/);
  expect((await claimStatus())?.allocation?.devices?.results).toMatchObject([
    { bindingConditions: ["Attached", "Powered"], bindingFailureConditions: ["Broken"] },
  ]);
  const { revision } = api;
  await clock.advance(400_000);
  expect(api.revision).toBe(revision);
  await report("Attached");
  expect(await places()).toEqual([waiting]);
  await report("Attached", "Powered");
  expect(await places()).toEqual([waiting.slice(1)]);
  expect(metrics.expose()).toMatch(/bindingconditions_allocations_total\{.*status="success".*\} 1/);
});

test("a device without binding conditions is preferred, and its pod is not nominated", async () => {
  const { api, claimStatus, create, places } = await startWithDevices([attached, { name: "b" }]);
  await create(resources.pods, user("p"));
  expect([(await claimStatus())?.allocation?.devices?.results?.[0]?.device, await places()]).toEqual([
    "b",
    [expect.stringMatching(/^n/)],
  ]);
  expect(api.served.get("patch pods")).toBeUndefined();
});

test("after a failure condition, the pods of the claim lose their node and the claim is allocated again", async () => {
  const { claimStatus, clock, create, events, places, report } = await startWithDevices([attached]);
  await create(resources.pods, user("p1"), user("p2"));
  const first = (await claimStatus())?.allocation?.allocationTimestamp;
  await report("Attached", "Powered", "Broken");
  expect(await places()).toEqual(["~", "~"]);
  expect(events.at(-1)).toBe(`ResourceClaim default/c: device binding failed: ${driver}/p/a has the condition Broken`);
  await clock.advance(30_000);
  const status = await claimStatus();
  expect([status?.devices, status?.reservedFor?.length]).toEqual([undefined, 2]);
  expect(status?.allocation?.allocationTimestamp).not.toBe(first);
});

test("the allocation is given up after bindingTimeout", async () => {
  const file = { profiles: [{ pluginConfig: [{ name: "DynamicResources", args: { bindingTimeout: "1m" } }] }] };
  const { claimStatus, clock, create, events } = await startWithDevices([attached], { file });
  await create(resources.pods, user("p"));
  await clock.advance(55_000);
  expect(events).toEqual([]);
  await clock.advance(2_500);
  expect(events).toEqual([
    `ResourceClaim default/c: device binding timeout: ${driver}/p/a lacks the condition Attached`,
  ]);
  expect((await claimStatus())?.allocation).toBeUndefined();
});

async function startWithClaim() {
  const scheduler = await start();
  const metadata = { name: "late" };
  await scheduler.create(resources.storageclasses, {
    metadata,
    provisioner: "x.io",
    volumeBindingMode: "WaitForFirstConsumer",
  });
  const spec = {
    storageClassName: "late",
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
  };
  await scheduler.create(resources.persistentvolumeclaims, { metadata: { namespace: "default", name: "data" }, spec });
  return scheduler;
}
const volume = (name: string) => ({ name, persistentVolumeClaim: { claimName: "data" } });

test("pods are nominated while their volume is provisioned, until their node is gone", async () => {
  const { api, clock, create, places } = await startWithClaim();
  for (const name of ["p1", "p2"]) await create(resources.pods, testPod(name, { volumes: [volume("v")] }));
  const [waiting = ""] = await places();
  expect([waiting, await places(), api.served.get("patch pods")]).toEqual([
    expect.stringMatching(/^~n/),
    [waiting, waiting],
    2,
  ]);
  await api.delete(resources.nodes, waiting.slice(1), {});
  await clock.advance(310_000);
  expect(await places()).toEqual(["~", "~"]);
});

test("after a provisioner has refused the node, the pod backs off and can go to another", async () => {
  const { api, clock, create, list, places } = await startWithClaim();
  const selectedNode = "volume.kubernetes.io/selected-node";
  const selected = async () => (await list(resources.persistentvolumeclaims))[0]?.metadata.annotations?.[selectedNode];
  await create(resources.pods, testPod("p", { volumes: [volume("v")] }));
  const first = await selected();
  await create(resources.pods, testPod("q", { nodeName: first }, "2"));
  const patch = { metadata: { annotations: { [selectedNode]: null } } };
  await api.patch(resources.persistentvolumeclaims, "default/data", patch, { type: "merge" });
  await clock.advance(500);
  expect([await selected(), await places()]).toEqual([undefined, ["~", first]]);
  await clock.advance(15_000);
  expect(await selected()).toBe(first === "n1" ? "n2" : "n1");
});

test("a pod that names one claim in two volumes takes one PersistentVolume", async () => {
  const { create, list } = await startWithClaim();
  const spec = { storageClassName: "late", accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" } };
  for (const name of ["a", "b"])
    await create(resources.persistentvolumes, { metadata: { name }, spec, status: { phase: "Available" } });
  await create(resources.pods, testPod("p", { volumes: [volume("v"), volume("w")] }));
  expect((await list(resources.persistentvolumes)).flatMap((one) => one.spec?.claimRef?.name ?? [])).toEqual(["data"]);
});

test("a preempting pod's condition names the node and the number of victims", async () => {
  const { api, clock, create, list } = await start();
  await create(resources.pods, testPod("keeper", { nodeName: "n1", priority: 10 }, "4"));
  await create(resources.pods, ...["low1", "low2"].map((name) => testPod(name, { nodeName: "n2" }, "2")));
  await api.create(resources.pods, testPod("high", { priority: 10 }, "4"));
  await clock.advance(100);
  const high = (await list(resources.pods)).find(({ metadata }) => metadata.name === "high");
  expect(high?.status?.conditions?.[0]?.message).toBe(
    "0/2 nodes are available: 2 Insufficient cpu. preemption: found a potential placement for pod on node n2, preempting 2 victims",
  );
});
