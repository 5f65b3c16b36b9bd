// Proves that a device belongs to one pod at a time, across restarts of the kubelet and of the plug-in.
import { expect, test } from "vitest";
import type { Container, Pod } from "@keelson/api";
import { withDevices } from "@keelson/pods";
import { streaming, unary } from "@keelson/ports";
import { deviceplugin, podresources } from "@keelson/wire/external";
import { pluginNode, root } from "../../test/plugin-node.ts";
import { DeviceManager } from "./device-manager.ts";
import { serveDeviceSockets } from "./sockets.ts";

const resourceName = "example.com/gpu";
const socket = `${root}/device-plugins/gpu.sock`;
const asking = (name: string, count: number): Container => ({
  name,
  resources: { limits: { [resourceName]: String(count) } },
});

async function setUp(options: Partial<deviceplugin.DevicePluginOptions> = {}) {
  const node = await pluginNode();
  const { Allocate, GetDevicePluginOptions, GetPreferredAllocation, ListAndWatch, PreStartContainer } =
    deviceplugin.DevicePlugin;
  const pods = new Map<string, Pod>();
  const preStarted: string[] = [];
  const plugin = { report: (_unhealthy: readonly string[]): unknown => undefined, crash: (): void => undefined };
  const register = async (request: Partial<deviceplugin.RegisterRequest> = {}): Promise<void> => {
    await node.serve(socket, [
      unary(GetDevicePluginOptions, () => Promise.resolve(options)),
      streaming(ListAndWatch, (_, sink) => {
        plugin.report = (unhealthy) =>
          sink.send({
            devices: ["a", "b", "c"].map((ID) => ({ ID, health: unhealthy.includes(ID) ? "Unhealthy" : "Healthy" })),
          });
        plugin.report([]);
        return new Promise((resolve) => (plugin.crash = resolve));
      }),
      unary(GetPreferredAllocation, () => Promise.resolve({ containerResponses: [{ deviceIds: ["c", "nonsense"] }] })),
      unary(Allocate, ({ containerRequests }) =>
        Promise.resolve({
          containerResponses: containerRequests.map(({ devicesIds }) => ({ envs: { GPUS: devicesIds.join() } })),
        }),
      ),
      unary(PreStartContainer, ({ devicesIds }) => {
        preStarted.push(...devicesIds);
        return Promise.resolve({});
      }),
    ]);
    const channel = node.rpc.connect(`unix:${root}/device-plugins/kubelet.sock`, undefined);
    await channel.unary(deviceplugin.Registration.Register, {
      version: "v1beta1",
      endpoint: "gpu.sock",
      resourceName,
      ...request,
    });
    await node.clock.advance(1);
  };
  const start = async (bootId = "boot-1") => {
    const { world, kill } = node.boot();
    const devices = new DeviceManager({
      ...world,
      bootId,
      isActive: (uid) => pods.has(uid),
      onChange: () => undefined,
    });
    const claims = { describe: () => Promise.resolve([]) };
    world.scope.run("sockets", (own) =>
      serveDeviceSockets({ ...world, claims, podsApi: [], devices, pods: () => [...pods.values()] }, own),
    );
    await node.clock.advance(1);
    /** Starts the pod's containers in order, and returns the devices of each, or the error. */
    const run = async (uid: string, main: Container, init: readonly Container[] = []): Promise<readonly string[]> => {
      const pod = {
        metadata: { uid, name: uid, namespace: "lab" },
        spec: { initContainers: init, containers: [main] },
      };
      pods.set(uid, pod);
      const results = [];
      for (const container of [...init, main])
        results.push(
          await devices.prepare(pod, container).then(
            ([one]) => one?.envs["GPUS"] ?? "",
            (error: Error) => error.message,
          ),
        );
      return results;
    };
    return { kill, run, count: async () => (await devices.counts()).get(resourceName) };
  };
  return { ...node, plugin, pods, preStarted, register, start };
}

test("assignments survive a kubelet restart, and end with their pod", async () => {
  const t = await setUp();
  const first = await t.start();
  await t.register();
  expect(await first.run("p1", asking("main", 2))).toEqual(["a,b"]);
  first.kill();
  const second = await t.start();
  expect([await t.files.look(socket), await second.count()]).toEqual([undefined, { total: 3, healthy: 0 }]);
  expect(await second.run("p1", asking("main", 2))).toEqual(["a,b"]);
  expect(await second.run("p2", asking("main", 2))).toEqual([
    `cannot allocate ${resourceName}: its device plug-in is not connected`,
  ]);
  await t.register();
  expect(await second.run("p2", asking("main", 2))).toEqual([expect.stringContaining("Requested: 2, Available: 1")]);
  t.pods.delete("p1");
  expect(await second.run("p2", asking("main", 2))).toEqual(["a,b"]);
  const channel = t.rpc.connect(`unix:${root}/pod-resources/kubelet.sock`, undefined);
  expect(await channel.unary(podresources.PodResourcesLister.List, {})).toEqual({
    podResources: [
      {
        name: "p2",
        namespace: "lab",
        containers: [
          { name: "main", devices: [{ resourceName, deviceIds: ["a", "b"] }], cpuIds: [], dynamicResources: [] },
        ],
      },
    ],
  });
  expect(t.crashes).toEqual([]);
});

test("after a reboot, a container waits for the plug-in and gets its devices back", async () => {
  const t = await setUp({ getPreferredAllocationAvailable: true, preStartRequired: true });
  const first = await t.start();
  await t.register();
  expect(await first.run("p1", asking("main", 2))).toEqual(["c,a"]);
  first.kill();
  const second = await t.start("boot-2");
  expect(await second.run("p1", asking("main", 2))).toEqual([expect.stringContaining("not connected")]);
  await t.register();
  expect([await second.run("p1", asking("main", 2)), t.preStarted]).toEqual([["c,a"], ["c", "a", "c", "a"]]);
});

test("a container reuses the devices of init containers, but not those of sidecars", async () => {
  const t = await setUp();
  const kubelet = await t.start();
  await t.register();
  const sidecar = { ...asking("sidecar", 1), restartPolicy: "Always" };
  expect(await kubelet.run("p1", asking("main", 2), [asking("init", 2), sidecar])).toEqual(["a,b", "a", "b,c"]);
});

test("only healthy devices are allocatable, and a lost plug-in's leave the capacity after the grace period", async () => {
  const t = await setUp();
  const kubelet = await t.start();
  await t.register();
  t.plugin.report(["a"]);
  await t.clock.advance(1);
  expect([await kubelet.count(), await kubelet.run("p1", asking("main", 1))]).toEqual([
    { total: 3, healthy: 2 },
    ["b"],
  ]);
  await t.unserve(socket);
  t.plugin.crash();
  await t.clock.advance(60_000);
  expect(await kubelet.count()).toEqual({ total: 3, healthy: 0 });
  await t.clock.advance(300_000);
  expect([await kubelet.count(), t.crashes]).toEqual([{ total: 0, healthy: 0 }, []]);
});

test("a registration with another version, a native resource or a path outside the directory is rejected", async () => {
  const t = await setUp();
  await t.start();
  await expect(t.register({ version: "v2" })).rejects.toThrow("is not supported");
  await expect(t.register({ resourceName: "cpu" })).rejects.toThrow("is invalid");
  await expect(t.register({ endpoint: "../x.sock" })).rejects.toThrow("must name a socket");
});

test("the pod's own variables and mounts take precedence over a plug-in's", () => {
  const mounts = [{ containerPath: "/lib", hostPath: "/driver", readOnly: true }];
  const response = {
    envs: { A: "plug-in", B: "plug-in" },
    mounts,
    devices: [],
    annotations: {},
    cdiDevices: [{ name: "v/gpu=0" }],
  };
  expect(withDevices({ envs: [{ key: "A", value: "pod" }] }, [response, response])).toMatchObject({
    envs: [
      { key: "A", value: "pod" },
      { key: "B", value: "plug-in" },
    ],
    mounts: [{ containerPath: "/lib", hostPath: "/driver", readonly: true }],
    CDIDevices: [{ name: "v/gpu=0" }],
  });
});
