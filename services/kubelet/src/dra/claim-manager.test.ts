// Tests that claims are prepared once and unprepared after their last pod, across kubelet restarts and driver failures.
import { type Pod, resources } from "@keelson/api";
import { unary } from "@keelson/ports";
import { dra, podresources } from "@keelson/wire/external";
import { expect, test } from "vitest";
import { pluginNode, root } from "../../test/plugin-node.ts";
import { DeviceManager } from "../devices/device-manager.ts";
import { serveDeviceSockets } from "../devices/sockets.ts";
import { ClaimManager } from "./claim-manager.ts";
import { DraDrivers } from "./drivers.ts";

const driver = "gpu.example.com";
const plugin = { name: driver, address: `unix:${root}/plugins/dra.sock`, versions: ["v1.DRAPlugin"] };
const podOf = (uid: string, resourceClaimName: string): Pod => ({
  metadata: { name: uid, namespace: "default", uid },
  spec: { containers: [], resourceClaims: [{ name: "gpus", resourceClaimName }] },
});

async function setUp(runtimeVersion = "v2.1.0") {
  const node = await pluginNode();
  const [calls, active] = [[] as string[], new Set(["p1", "p2"])];
  const behaviour = { error: "" };
  const answer = (verb: string, claims: readonly dra.Claim[]) => {
    calls.push(...claims.map(({ name }) => `${verb} ${name}`));
    const devices = ["left", "right"].map((name) => ({
      requestNames: [`${name}/big`],
      cdiDeviceIds: [`v/gpu=${name}`],
    }));
    return Promise.resolve({ claims: Object.fromEntries(claims.map(({ uid }) => [uid, { devices, ...behaviour }])) });
  };
  await node.serve(plugin.address.slice("unix:".length), [
    unary(dra.DRAPlugin.NodePrepareResources, ({ claims }) => answer("prepare", claims)),
    unary(dra.DRAPlugin.NodeUnprepareResources, ({ claims }) => answer("unprepare", claims)),
  ]);
  const allocate = (name: string, ...pods: string[]) =>
    node.api.create(resources.resourceclaims, {
      metadata: { name, namespace: "default" },
      spec: { devices: { requests: [] } },
      status: {
        allocation: { devices: { results: [{ driver, pool: "n1", device: "gpu-0", request: "left/big" }] } },
        reservedFor: pods.map((uid) => ({ resource: "pods", name: uid, uid })),
      },
    });
  const boot = async () => {
    const { world, kill } = node.boot();
    const drivers = new DraDrivers(world);
    await drivers.register(plugin);
    const runtime = { version: () => Promise.resolve({ runtimeName: "containerd", runtimeVersion }) };
    const manager = new ClaimManager({ ...world, drivers, runtime, isActive: (uid) => active.has(uid) });
    world.scope.run("claims", (scope) => manager.follow(scope));
    return { manager, drivers, kill, world };
  };
  return { ...node, ...(await boot()), boot, active, allocate, behaviour, calls };
}

test("a shared claim is prepared once, and unprepared after its last pod by a restarted kubelet", async () => {
  const { active, allocate, boot, calls, clock, crashes, kill, manager } = await setUp();
  await allocate("c", "p1", "p2");
  await Promise.all([manager.prepare(podOf("p1", "c")), manager.prepare(podOf("p2", "c"))]);
  active.delete("p1");
  await clock.advance(5_000);
  expect(calls).toEqual(["prepare c"]);
  kill();
  await boot();
  await clock.advance(5_000);
  expect(calls).toEqual(["prepare c"]);
  active.delete("p2");
  await clock.advance(30_000);
  expect([calls, crashes]).toEqual([["prepare c", "unprepare c"], []]);
});

test("a container gets the devices of the requests that it names", async () => {
  const { allocate, manager } = await setUp();
  await allocate("c", "p1");
  const devicesOf = (request?: string) =>
    manager.cdiDevices(podOf("p1", "c"), { name: "main", resources: { claims: [{ name: "gpus", request }] } });
  expect([await devicesOf(), await devicesOf("right")]).toEqual([["v/gpu=left", "v/gpu=right"], ["v/gpu=right"]]);
  await expect(manager.prepare(podOf("p2", "c"))).rejects.toThrow("is not reserved for this pod");
});

test("a device goes to a new claim only after the old one has been unprepared, even if preparing that had failed", async () => {
  const { active, allocate, behaviour, calls, manager } = await setUp();
  await Promise.all([allocate("old", "p1"), allocate("new", "p2")]);
  behaviour.error = "the card is busy";
  await expect(manager.prepare(podOf("p1", "old"))).rejects.toThrow("the card is busy");
  active.delete("p1");
  await expect(manager.prepare(podOf("p2", "new"))).rejects.toThrow("default/old: the card is busy");
  behaviour.error = "";
  await manager.prepare(podOf("p2", "new"));
  expect(calls).toEqual(["prepare old", "unprepare old", "unprepare old", "prepare new"]);
});

test("a runtime without CDI is named", async () => {
  const { allocate, manager } = await setUp("1.6.20~ds1");
  await allocate("c", "p1");
  await expect(manager.prepare(podOf("p1", "c"))).rejects.toThrow("need CDI, which containerd 1.6.20~ds1 lacks");
});

test("a driver keeps its slices through an upgrade, and loses them when it stays away", async () => {
  const { api, clock, drivers } = await setUp();
  const spec = { driver, nodeName: "n1", pool: { name: "n1", generation: 1, resourceSliceCount: 1 } };
  await api.create(resources.resourceslices, { metadata: { name: "s" }, spec });
  await drivers.deregister(driver);
  await clock.advance(10_000);
  await drivers.register(plugin);
  await clock.advance(60_000);
  expect((await api.get(resources.resourceslices, "s")).ok).toBe(true);
  await drivers.deregister(driver);
  await clock.advance(60_000);
  expect((await api.get(resources.resourceslices, "s")).ok).toBe(false);
});

test("a container gets the devices of its extended resources from the pod's claim", async () => {
  const { allocate, manager } = await setUp();
  await allocate("extended", "p1");
  const requestMappings = [{ containerName: "main", resourceName: "example.com/gpu", requestName: "right" }];
  const status = { extendedResourceClaimStatus: { resourceClaimName: "extended", requestMappings } };
  const pod = { ...podOf("p1", ""), spec: { containers: [] }, status };
  expect([await manager.cdiDevices(pod, { name: "main" }), await manager.cdiDevices(pod, { name: "other" })]).toEqual([
    ["v/gpu=right"],
    [],
  ]);
});

test("Get of the pod resources service has the devices of claims, also after a restart", async () => {
  const t = await setUp();
  await t.allocate("c", "p1");
  const containers = [{ name: "main", resources: { claims: [{ name: "gpus" }] } }, { name: "other" }];
  const pod = { ...podOf("p1", "c"), spec: { ...podOf("p1", "c").spec, containers } };
  await t.manager.prepare(pod);
  t.kill();
  const { manager: claims, world } = await t.boot();
  const devices = new DeviceManager({ ...world, bootId: "", isActive: () => true, onChange: () => undefined });
  world.scope.run("sockets", (own) =>
    serveDeviceSockets({ ...world, claims, devices, podsApi: [], pods: () => [pod] }, own),
  );
  await t.clock.advance(1);
  const channel = t.rpc.connect(`unix:${root}/pod-resources/kubelet.sock`, undefined);
  const get = (podName: string) =>
    channel.unary(podresources.PodResourcesLister.Get, { podName, podNamespace: "default" });
  const claimResources = ["left", "right"].map((name) => ({
    driverName: driver,
    cdiDevices: [{ name: `v/gpu=${name}` }],
  }));
  expect((await get("p1")).podResources?.containers).toMatchObject([
    { name: "main", dynamicResources: [{ claimName: "c", claimNamespace: "default", claimResources }] },
    { name: "other", dynamicResources: [] },
  ]);
  await expect(get("p2")).rejects.toThrow("not found");
  expect(t.calls).toEqual(["prepare c"]);
});
