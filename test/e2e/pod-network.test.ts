// Proves with real packets that pods of two nodes reach whom they should and nobody else: two machines with the real
// service on each, pods made by the CNI plug-ins that it configures, an API server in memory.
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClock, createNodeDisk, createNodeEntropy } from "@keelson/adapters";
import {
  resources,
  type EndpointSlice,
  type NetworkPolicy,
  type NetworkPolicySpec,
  type Node,
  type Pod,
} from "@keelson/api";
import { createMemoryApi } from "@keelson/memory-api";
import type { ProgramResult } from "@keelson/ports";
import { createScope, type Service } from "@keelson/process";
import { createPodNetworkService } from "@keelson/service-pod-network";
import { silentTelemetry } from "@keelson/sim";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { addPod, cniFolder, type PortMapping } from "../fixtures/packets/cni.ts";
import { obstacle, Place } from "../fixtures/packets/place.ts";

const reason = obstacle(["ip", "nft", "conntrack", "nsenter", "sysctl", `${cniFolder}/ptp`, `${cniFolder}/portmap`]);
const clock = createNodeClock();
const internet = "198.51.100.7";

type Machine = { readonly place: Place; readonly name: string; readonly address: string };
type TestPod = { readonly place: Place; readonly name: string; readonly address: string };

describe.skipIf(reason !== undefined)(`pod network${reason === undefined ? "" : ` (${reason})`}`, () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-pod-network-"));
  const api = createMemoryApi(clock);
  const places: Place[] = [];
  const services = new Map<string, Service>();
  let outside: Place;
  let n1: Machine, n2: Machine;
  let web: TestPod, neighbour: TestPod, far: TestPod;

  beforeAll(async () => {
    outside = place("outside");
    outside.ip("link add switch type bridge");
    outside.ip("address add 172.30.99.1/24 dev switch");
    outside.ip("link set switch up");
    outside.ip(`address add ${internet}/32 dev lo`);
    n1 = await machine(1);
    n2 = await machine(2);
    for (const { name } of [n1, n2]) await eventually(() => services.get(name)?.notReady?.(), []);
    web = await pod(n1, "web", { app: "web" });
    neighbour = await pod(n1, "neighbour", { app: "client" });
    far = await pod(n2, "far", { app: "client", far: "yes" });
    await outside.listen("outside", 80);
  });

  afterAll(async () => {
    await Promise.all([...services.values()].map((service) => service.stop()));
    for (const one of places) one.remove();
    rmSync(folder, { recursive: true });
  });

  beforeEach(async () => {
    await api.deleteCollection(resources.networkpolicies, "default");
  });

  it("joins pods of all nodes by their own addresses, and hides them from the world", async () => {
    expect(await neighbour.place.ask(web.address, 80)).toBe(`web saw ${neighbour.address}`);
    expect(await far.place.ask(web.address, 80)).toBe(`web saw ${far.address}`);
    expect(await web.place.ask(far.address, 80, "UDP")).toBe(`far saw ${web.address}`);
    expect(await web.place.ask(internet, 80)).toBe(`outside saw ${n1.address}`);
    expect(await web.place.ask("10.99.1.200", 80)).toBe("EHOSTUNREACH");
  });

  it("lets a policy say who comes in, on the same node and from others; the node itself always", async () => {
    await apply({ podSelector: { matchLabels: { app: "web" } } });
    await eventually(() => neighbour.place.tryToAsk(web.address, 80), "silence");
    expect(await far.place.tryToAsk(web.address, 80)).toBe("silence");
    expect(await n1.place.ask(web.address, 80)).toBe("web saw 10.99.1.1");
    expect(await web.place.ask(far.address, 80)).toBe(`far saw ${web.address}`);
    const from = [{ podSelector: { matchLabels: { far: "yes" } } }];
    await apply({ podSelector: { matchLabels: { app: "web" } }, ingress: [{ from, ports: [{ port: "http" }] }] });
    await eventually(() => far.place.tryToAsk(web.address, 80), `web saw ${far.address}`);
    expect(await far.place.tryToAsk(web.address, 80, "UDP")).toBe("silence");
    expect(await neighbour.place.tryToAsk(web.address, 80)).toBe("silence");
  });

  it("lets a policy say where pods go, and knows the cluster's DNS as the pod it would be elsewhere", async () => {
    const dns = { namespace: "kube-system", name: "kube-dns", labels: { "k8s-app": "kube-dns" } };
    await api.create(resources.namespaces, { metadata: { name: dns.namespace } });
    await api.create(resources.services, { metadata: dns, spec: {} });
    const slice: EndpointSlice = {
      metadata: { ...dns, name: "kube-dns-1", labels: { "kubernetes.io/service-name": "kube-dns" } },
      addressType: "IPv4",
      ports: [{ name: "dns", protocol: "UDP", port: 7480 }],
      endpoints: [{ addresses: ["172.30.99.1"] }],
    };
    await api.create(resources.endpointslices, slice);
    await outside.listen("dns", 7480);
    // As kube-proxy would.
    const toDns = "ip daddr 10.96.0.10 udp dport 53 dnat to 172.30.99.1:7480";
    const input = `table ip services { chain in { type nat hook prerouting priority dstnat; ${toDns}; }; }`;
    await n1.place.programs.run("nft", ["-f", "-"], { input });
    const to = [{ namespaceSelector: {}, podSelector: { matchLabels: dns.labels } }];
    await apply({
      podSelector: { matchLabels: { app: "web" } },
      policyTypes: ["Egress"],
      egress: [{ to, ports: [{ port: 53, protocol: "UDP" }] }, { to: [{ ipBlock: { cidr: `${internet}/32` } }] }],
    });
    await eventually(() => web.place.tryToAsk(far.address, 80), "silence");
    expect(await web.place.tryToAsk(neighbour.address, 80)).toBe("silence");
    expect(await web.place.ask("10.96.0.10", 53, "UDP")).toBe(`dns saw ${n1.address}`);
    expect(await web.place.ask(internet, 80)).toBe(`outside saw ${n1.address}`);
    expect(await far.place.ask(web.address, 80)).toBe(`web saw ${far.address}`);
  });

  it("closes a new pod from its first packet, and opens it by the runtime's record if no policy selects it", async () => {
    await apply({ podSelector: { matchLabels: { app: "locked" } }, policyTypes: ["Ingress", "Egress"] });
    const chain = ["list", "chain", "ip", "keelson-pods", "ingress"];
    await eventually(async () => (await n1.place.programs.run("nft", chain)).code, 0);
    const reach = async (one: TestPod): Promise<readonly string[]> => {
      const asked = [one.place.tryToAsk(internet, 80), far.place.tryToAsk(one.address, 80)];
      return (await Promise.all(asked)).map((answer) => answer.split(" ")[0] ?? "");
    };
    const [locked, free, unseen] = [await sandbox("locked"), await sandbox("free"), await sandbox("unseen")];
    expect(await reach(locked)).toEqual(["silence", "silence"]);
    // No address reaches the API, and `unseen` is not in the API at all.
    for (const one of [locked, free]) {
      const metadata = { namespace: "default", name: one.name, labels: { app: one.name } };
      const made = await api.create(resources.pods, { metadata, spec: { nodeName: "n1", containers: [] } });
      cacheResult(one, "default", made.ok ? (made.object.metadata?.uid ?? "") : "");
    }
    cacheResult(unseen, "without-policies", "1");
    await eventually(() => reach(free), ["outside", "free"]);
    await eventually(() => reach(unseen), ["outside", "unseen"]);
    expect(await reach(locked)).toEqual(["silence", "silence"]);
    // The API still shows the address of a pod whose sandbox is gone; the pod that has it now is closed.
    await api.patch(
      resources.pods,
      "default/free",
      { status: { podIP: free.address } },
      { type: "merge", subresource: "status" },
    );
    const flows = async (): Promise<boolean> =>
      (await n1.place.programs.run("conntrack", ["-L"])).stdout.includes(`src=${free.address} `);
    expect(await flows()).toBe(true);
    rmSync(join(folder, "n1-data", "results", "keelson-free-eth0"));
    await eventually(flows, false);
    await eventually(() => reach(free), ["silence", "silence"]);
  });

  it("leads a port of the node to its pod", async () => {
    const mapped = await pod(n1, "mapped", {}, [{ hostPort: 8080, containerPort: 80, protocol: "tcp" }]);
    expect(await outside.ask(n1.address, 8080)).toBe("mapped saw 172.30.99.1");
    expect(await far.place.ask(n1.address, 8080)).toBe(`mapped saw ${n2.address}`);
    expect(await mapped.place.ask(n1.address, 8080)).toBe("mapped saw 10.99.1.1");
  });

  it("restores the host ports of running pods after a flush, and only theirs", async () => {
    const cacheOf = (name: string): string => join(folder, "n2-data", "results", `keelson-${name}-eth0`);
    const [dead, live] = [place("dead"), place("live")];
    const ports = [{ hostPort: 8081, containerPort: 80, protocol: "tcp" }];
    const conflist = join(folder, "n2", "10-keelson.conflist");
    await addPod(n2.place, dead, conflist, ports, cacheOf("dead"));
    dead.ip("link del eth0");
    await addPod(n2.place, live, conflist, ports, cacheOf("live"));
    await live.listen("live", 80);
    await n2.place.programs.run("nft", ["delete", "table", "ip", "nat"]);
    await eventually(() => outside.tryToAsk(n2.address, 8081), "live saw 172.30.99.1");
    const rules = async (): Promise<string> => (await n2.place.programs.run("nft", ["list", "ruleset"])).stdout;
    expect(new Set((await rules()).match(/CNI-DN-\w+/g)).size).toBe(1);
    rmSync(cacheOf("live"));
    await eventually(async () => (await rules()).includes("8081"), false);
  });

  it("drops what a pod sends under another's address", async () => {
    far.place.ip(`address add ${neighbour.address}/32 dev lo`);
    far.place.ip(`route replace ${web.address}/32 via 10.99.2.1 dev eth0 src ${neighbour.address}`);
    expect(await far.place.tryToAsk(web.address, 80)).toBe("silence");
    const chain = await n2.place.programs.run("nft", ["list", "chain", "ip", "keelson-pods", "borrowed"]);
    expect(chain.stdout).toMatch(/counter packets [1-9]/);
    far.place.ip(`route del ${web.address}/32`);
    far.place.ip(`address del ${neighbour.address}/32 dev lo`);
  });

  it("wraps packets to a node behind a router, which knows nothing of pods", async () => {
    await outside.programs.run("sysctl", ["-q", "-w", "net.ipv4.ip_forward=1"]);
    const n3 = await machine(3, "172.30.98");
    await eventually(() => services.get("n3")?.notReady?.(), []);
    const remote = await pod(n3, "remote", {});
    await eventually(() => remote.place.tryToAsk(web.address, 80), `web saw ${remote.address}`);
    expect(await web.place.ask(remote.address, 80, "UDP")).toBe(`remote saw ${web.address}`);
    expect(await n1.place.ask(remote.address, 80)).toBe("remote saw 10.99.1.0");
    expect(await web.place.ask(far.address, 80)).toBe(`far saw ${web.address}`);
  });

  it("takes wrapped packets from nodes only, not from a stranger or a pod", async () => {
    const dropped = async (node: Machine, chain: string): Promise<boolean> =>
      /counter packets [1-9]/.test((await nft(node, `list chain ip keelson-pods ${chain}`)).stdout);
    // Each sends through a tunnel of its own, with the address of the pod `far`.
    const inject = async (from: Place): Promise<void> => {
      from.ip(`link add tunnel type vxlan id 1 remote ${n1.address} dstport 8472`);
      from.ip("link set tunnel up");
      from.ip(`address add ${far.address}/32 dev tunnel`);
      from.ip(`route add ${web.address}/32 dev tunnel src ${far.address}`);
      from.ip(`neighbour add ${web.address} lladdr 02:4b:0a:63:01:00 dev tunnel`);
      await from.tryToAsk(web.address, 4_999, "UDP");
      from.ip("link del tunnel");
    };
    expect([await dropped(n1, "overlay-in"), await dropped(n2, "overlay-through")]).toEqual([false, false]);
    await inject(outside);
    await inject((await pod(n2, "sender", {})).place);
    expect([await dropped(n1, "overlay-in"), await dropped(n2, "overlay-through")]).toEqual([true, true]);
    expect((await n1.place.programs.run("conntrack", ["-L"])).stdout).not.toContain("dport=4999");
  });

  it.each([
    "flush ruleset",
    "flush table ip keelson-pods",
    // The periodic check does not read the elements of sets, so only the kernel's report can undo this one.
    "flush set ip keelson-pods isolated/ingress",
    "insert rule ip keelson-pods ingress accept",
  ])("enforces a policy again when the kernel reports `nft %s`, and then leaves the table alone", async (change) => {
    await apply({ podSelector: { matchLabels: { app: "web" } } });
    await eventually(() => neighbour.place.tryToAsk(web.address, 80), "silence");
    // A table gets a new handle when it is written whole.
    const handle = async () => /# handle (\d+)/.exec((await nft(n1, "-a list table ip keelson-pods")).stdout)?.[1];
    const before = await handle();
    expect((await nft(n1, change)).code).toBe(0);
    await eventually(async () => [before, undefined].includes(await handle()), false);
    const after = await handle();
    expect(await neighbour.place.tryToAsk(web.address, 80)).toBe("silence");
    expect(await handle()).toBe(after);
  });

  it("finds the machine changed after a restart, and puts it right", async () => {
    await eventually(() => far.place.tryToAsk(web.address, 80), `web saw ${far.address}`);
    await services.get("n1")?.stop();
    expect(await far.place.ask(web.address, 80)).toBe(`web saw ${far.address}`);
    await n1.place.programs.run("nft", ["flush", "ruleset"]);
    // As after a reboot. The runtime must find no configuration until the rules are back.
    rmSync(join(folder, "n1-run"), { recursive: true });
    const configuration = join(folder, "n1", "10-keelson.conflist");
    expect(existsSync(configuration)).toBe(false);
    n1.place.ip("route del 10.99.2.0/24");
    n1.place.ip("route add 10.99.7.0/24 via 172.30.99.17 proto 107");
    n1.place.ip("route add 10.99.8.0/24 via 172.30.99.18");
    services.set("n1", await start(n1));
    await eventually(() => services.get("n1")?.notReady?.(), []);
    expect(await web.place.ask(far.address, 80)).toBe(`far saw ${web.address}`);
    expect(await web.place.ask(internet, 80)).toBe(`outside saw ${n1.address}`);
    expect(existsSync(configuration)).toBe(true);
    const routes = await n1.place.programs.run("ip", ["route"]);
    expect(routes.stdout).not.toContain("10.99.7.0/24");
    expect(routes.stdout).toContain("10.99.8.0/24");
  });

  function nft({ place: own }: Machine, command: string): Promise<ProgramResult> {
    return own.programs.run("nft", command.split(" "));
  }

  function place(name: string): Place {
    const made = new Place(name);
    places.push(made);
    return made;
  }

  async function machine(index: number, network = "172.30.99"): Promise<Machine> {
    const name = `n${index}`;
    const address = `${network}.1${index}`;
    const own = place(name);
    own.ip(`link add eth0 type veth peer name ${name} netns ${outside.namespace}`);
    if (network === "172.30.99") outside.ip(`link set ${name} master switch`);
    else outside.ip(`address add ${network}.1/24 dev ${name}`);
    outside.ip(`link set ${name} up`);
    own.ip(`address add ${address}/24 dev eth0`);
    own.ip("link set eth0 up");
    own.ip(`route add default via ${network}.1`);
    const node: Node = {
      metadata: { name },
      spec: { podCIDR: `10.99.${index}.0/24` },
      status: { addresses: [{ type: "InternalIP", address }] },
    };
    await api.create(resources.nodes, node);
    const made = { place: own, name, address };
    services.set(name, await start(made));
    return made;
  }

  async function start({ place: own, name }: Machine): Promise<Service> {
    const service = createPodNetworkService(
      {
        clock,
        entropy: createNodeEntropy(),
        scope: createScope(name, { clock, onFailure: (where, error) => expect.fail(`${where}: ${String(error)}`) }),
        telemetry: silentTelemetry,
        client: api,
        disk: createNodeDisk(),
        programs: own.programs,
        hostname: name,
      },
      {
        kubeconfigFile: "",
        nodeName: undefined,
        nodeIp: undefined,
        podCidr: undefined,
        clusterCidrs: ["10.99.0.0/16"],
        cniConfDir: join(folder, name),
        cniBinDir: cniFolder,
        cniDataDir: join(folder, `${name}-data`, "networks"),
        runDir: join(folder, `${name}-run`),
        mode: "auto",
        cleanup: false,
      },
    );
    await service.start();
    return service;
  }

  async function pod(
    node: Machine,
    name: string,
    labels: Readonly<Record<string, string>>,
    ports: readonly PortMapping[] = [],
  ): Promise<TestPod> {
    const own = place(name);
    const address = await addPod(node.place, own, join(folder, node.name, "10-keelson.conflist"), ports);
    const object: Pod = {
      metadata: { namespace: "default", name, labels },
      spec: {
        nodeName: node.name,
        containers: [{ name: "c", ports: [{ name: "http", containerPort: 80 }] }],
      },
      status: { podIP: address, phase: "Running" },
    };
    await api.create(resources.pods, object);
    await own.listen(name, 80);
    return { place: own, name, address };
  }

  /** A pod of `n1` that is connected and listens, and of which nobody has been told. */
  async function sandbox(name: string): Promise<TestPod> {
    const own = place(name);
    const address = await addPod(n1.place, own, join(folder, "n1", "10-keelson.conflist"));
    await own.listen(name, 80);
    return { place: own, name, address };
  }

  /** As the runtime of `n1` does after a CNI call. */
  function cacheResult({ name, address }: TestPod, namespace: string, uid: string): void {
    const results = join(folder, "n1-data", "results");
    const cniArgs = Object.entries({ K8S_POD_NAMESPACE: namespace, K8S_POD_NAME: name, K8S_POD_UID: uid });
    const cached = { kind: "cniCacheV1", cniArgs, result: { ips: [{ address: `${address}/24` }] } };
    mkdirSync(results, { recursive: true });
    writeFileSync(join(results, `keelson-${name}-eth0`), JSON.stringify(cached));
  }

  async function apply(spec: NetworkPolicySpec): Promise<void> {
    const metadata = { namespace: "default", name: "policy" };
    const policy: NetworkPolicy = { metadata, spec };
    const present = await api.get<NetworkPolicy>(resources.networkpolicies, "default/policy");
    if (present.ok) await api.update(resources.networkpolicies, { ...present.object, spec });
    else await api.create(resources.networkpolicies, policy);
  }
});

/** A change takes a moment to arrive on the nodes; after that the answer stays. */
async function eventually<T>(ask: () => T | Promise<T>, expected: T): Promise<void> {
  const deadline = clock.monoMs() + 20_000;
  let answer = await ask();
  while (JSON.stringify(answer) !== JSON.stringify(expected) && clock.monoMs() < deadline) {
    await new Promise((resolve) => setTimeout(resolve, 20));
    answer = await ask();
  }
  expect(answer).toEqual(expected);
}
