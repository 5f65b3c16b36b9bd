// Runs the four controllers with the local provider in virtual time, on an API server and a host in memory.
import { expect, onTestFinished, test } from "vitest";
import { addressSourceOf, cloudNode, loadBalancerIpsOf, type Node, resources, type Service } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import type { Programs } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { parseCloudControllerManagerConfig } from "./config.ts";
import { runCloudController } from "./controllers/cloud-controller.ts";
import { type LocalCloudConfig, localProvider } from "./local/provider.ts";
import type { CloudProvider } from "./provider.ts";
import { createCloudControllers } from "./service.ts";

const machine = (i: number, isOn = true) => ({ name: `node-${i}`, addresses: [`172.30.0.1${i}`], isOn });

async function startCloud(
  change: (provider: CloudProvider) => CloudProvider = (same) => same,
  flags: readonly string[] = [],
) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const scope = createScope("cloud", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  onTestFinished(async () => void (await Promise.all([scope.stop(), clock.advance(60_000)])));
  const disk = new Map<string, string>();
  const setMachines = (...machines: LocalCloudConfig["machines"]): void => {
    const network = { bridge: "keelson0", loadBalancerRanges: ["172.30.0.220"], loadBalancersFile: "reserved" };
    disk.set("config", JSON.stringify({ cluster: "c", machines, network }));
  };
  setMachines(machine(1), machine(2));
  const routes = new Map([["192.0.2.0/24", "172.30.0.99"]]);
  const programs: Programs = {
    run: async (_ip, args) => {
      if (args[1] === "replace") routes.set(args[2] ?? "", args[4] ?? "");
      if (args[1] === "flush") routes.delete(args[3] ?? "");
      const listed = args[1] === "-4" ? [...routes].map(([dst, gateway]) => ({ dst, gateway })) : [];
      return { code: 0, stdout: JSON.stringify(listed), stderr: "" };
    },
  };
  const files = {
    read: (path: string) => disk.get(path),
    write: (path: string, text: string) => void disk.set(path, text),
  };
  const parsed = parseCloudControllerManagerConfig(
    ["--kubeconfig=k", "--cloud-config=config", "--cluster-cidr=10.244.0.0/16", ...flags],
    {},
  );
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const [prng, events] = [createPrng("cloud"), [] as string[]];
  const informers = createInformers({ client, clock, prng, logger: silentTelemetry.logger });
  const world = {
    client,
    informers,
    clock,
    prng,
    telemetry: silentTelemetry,
    authority: undefined,
    recorder: {
      record: ({ reason, message }: { reason: string; message: string }) => void events.push(`${reason}: ${message}`),
    },
  };
  const controllers = createCloudControllers(
    world,
    change(localProvider({ files, programs }, "config")),
    parsed.config,
  );
  informers.start(scope);
  await clock.advance(100);
  for (const controller of controllers) runCloudController(world, scope, controller);
  const register = async (i: number, more: { ip?: string; providerID?: string } = {}): Promise<void> => {
    const { ip = `172.30.0.1${i}`, providerID } = more;
    const taints = [{ key: cloudNode.uninitializedTaint, value: "true", effect: "NoSchedule" }];
    await client.create(resources.nodes, {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: `node-${i}`, annotations: { [cloudNode.providedIpAnnotation]: ip } },
      spec: { taints, podCIDRs: [`10.244.${i}.0/24`], ...(providerID !== undefined && { providerID }) },
      status: { conditions: [{ type: "Ready", status: "True" }] },
    });
    await clock.advance(2_000);
  };
  const setReady = async (name: string, status: string): Promise<void> => {
    const patch = { status: { conditions: [{ type: "Ready", status }] } };
    await client.patch(resources.nodes, name, patch, { type: "merge", subresource: "status" });
    await clock.advance(10_000);
  };
  const node = (name: string): Node | undefined => informers.get(resources.nodes, name);
  const service = (name: string): Service | undefined => informers.get(resources.services, `default/${name}`);
  return { clock, client, disk, routes, events, setMachines, register, setReady, node, service };
}

test("a new node is initialized and gets its route, and then nothing is written", async () => {
  const { clock, client, routes, register, node } = await startCloud();
  await register(1);
  expect(node("node-1")).toMatchObject({
    metadata: { labels: { "topology.kubernetes.io/zone": "local-1" } },
    spec: { providerID: "keelson-local://c/node-1" },
    status: {
      addresses: [{ type: "InternalIP", address: "172.30.0.11" }, { type: "Hostname" }],
      conditions: [{ type: "Ready" }, { type: "NetworkUnavailable", status: "False" }],
    },
  });
  expect(node("node-1")?.spec?.taints).toBeUndefined();
  const { revision } = client;
  routes.delete("10.244.1.0/24");
  await clock.advance(3_600_000);
  expect([client.revision, routes.get("10.244.1.0/24")]).toEqual([revision, "172.30.0.11"]);
});

test("a node keeps its taint if its machine is unknown, lacks its --node-ip, or is another cloud's", async () => {
  const { events, register, setReady, node } = await startCloud();
  await register(1, { ip: "192.0.2.7" });
  await register(2, { providerID: "other://2" });
  await register(3);
  for (const name of ["node-1", "node-2", "node-3"]) {
    await setReady(name, "Unknown");
    expect(node(name)?.spec?.taints, name).toHaveLength(1);
  }
  expect(events.join()).toMatch(/--node-ip 192.0.2.7 is not an address.*has no machine for this node/);
});

test("a machine that is off is tainted; a Node is deleted only if it is not Ready and its machine is certainly gone", async () => {
  const { clock, disk, routes, setMachines, register, setReady, node } = await startCloud();
  await register(1);
  await register(2);
  setMachines(machine(1, false));
  await setReady("node-1", "Unknown");
  expect(node("node-1")?.spec?.taints).toEqual([{ key: cloudNode.shutdownTaint, effect: "NoSchedule" }]);
  await setReady("node-1", "True");
  expect(node("node-1")?.spec?.taints).toBeUndefined();
  disk.delete("config");
  await setReady("node-2", "Unknown");
  expect(node("node-2")).toBeDefined();
  setMachines(machine(1));
  await clock.advance(120_000);
  expect(node("node-2")).toBeUndefined();
  expect([...routes.keys()]).toEqual(["192.0.2.0/24", "10.244.1.0/24"]);
});

test("a call that hangs costs its node an Event and a retry, and no other node anything", async () => {
  let isHanging = true;
  const { clock, events, register, node } = await startCloud((provider) => ({
    ...provider,
    instanceOf: (one) =>
      isHanging && one.metadata.name === "node-1" ? new Promise(() => undefined) : provider.instanceOf(one),
  }));
  await register(1);
  await register(2);
  expect([node("node-1")?.spec?.providerID, node("node-2")?.spec?.providerID]).toEqual([
    undefined,
    "keelson-local://c/node-2",
  ]);
  isHanging = false;
  await clock.advance(70_000);
  expect(events).toContain("SyncFailed: no response within 60 s");
  expect(node("node-1")?.spec?.providerID).toBe("keelson-local://c/node-1");
});

test("a load balancer is released before its Service goes, and then serves one that waited", async () => {
  const { clock, client, disk, events, service } = await startCloud();
  for (const [name, loadBalancerClass] of [["a"], ["b"], ["c", "example.com/other"]] as const) {
    const spec = { type: "LoadBalancer", ...(loadBalancerClass !== undefined && { loadBalancerClass }) };
    await client.create(resources.services, {
      apiVersion: "v1",
      kind: "Service",
      metadata: { namespace: "default", name },
      spec,
    });
    await clock.advance(2_000);
  }
  const first = service("a") as Service;
  expect([loadBalancerIpsOf(first), addressSourceOf(first)]).toEqual([["172.30.0.220"], "CloudAddressPool"]);
  expect(events.join()).toMatch(/SyncLoadBalancerFailed: .*no free IPv4 address/);
  expect(service("c")?.metadata.finalizers).toBeUndefined();
  await client.delete(resources.services, "default/a");
  await clock.advance(120_000);
  expect([service("a"), loadBalancerIpsOf(service("b") as Service)]).toEqual([undefined, ["172.30.0.220"]]);
  const { revision } = client;
  await clock.advance(3_600_000);
  expect(client.revision).toBe(revision);
  await client.patch(resources.services, "default/b", { spec: { type: "ClusterIP" } }, { type: "merge" });
  await clock.advance(2_000);
  expect([service("b")?.metadata.finalizers ?? [], disk.get("reserved")]).toEqual([[], "{}"]);
});

test("the initialization of nodes and the updates of their addresses each have their own number of workers", async () => {
  const asked: string[] = [];
  const { client, register } = await startCloud(
    (provider) => ({
      ...provider,
      instanceOf: (node) => {
        asked.push(node.metadata.name ?? "");
        return new Promise(() => undefined);
      },
    }),
    ["--controllers=cloud-node", "--concurrent-node-syncs=1", "--concurrent-node-status-updates=2"],
  );
  for (const name of ["a", "b", "c"])
    await client.create(resources.nodes, { metadata: { name }, spec: { providerID: `keelson-local://c/${name}` } });
  await register(1);
  await register(2);
  expect(asked).toEqual(["a", "b", "node-1"]);
});
