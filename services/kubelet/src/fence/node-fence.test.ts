// Proves on virtual time that a declared pod has traffic only under a lease, that it keeps it whenever the node cannot be
// fenced, and that it is dead before its node gets a lease again.
import {
  failoverAnnotation,
  fenceAnnotations,
  fenceLeaseMs,
  fenceLeaseOf,
  fenceOf,
  type FenceWitness,
  neverSuspendedLabel,
  type Node,
  type Pod,
  type PodSpec,
  resources,
} from "@keelson/api";
import { AppError, createPrng } from "@keelson/base";
import { createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import type { LeaseRules, Ticket } from "@keelson/netrules";
import { emptyRuntimePod, type RuntimePod } from "@keelson/pods";
import type { OwnedScope } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createMemoryDisk, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import type { FenceKernel } from "./contract.ts";
import { NodeFence } from "./node-fence.ts";

const address = "10.244.1.2";
const apiDown = () => new AppError("api.unreachable", "no API server answers");

class FakeKernel implements FenceKernel {
  /** The witnesses that stamp. */
  answering = ["a", "b"];
  rules: LeaseRules | undefined;
  discards = 0;
  readonly #startedMs = new Map<number, number>();
  readonly #monoMs: () => number;

  constructor(monoMs: () => number) {
    this.#monoMs = monoMs;
  }

  passes(ip: string): boolean {
    if (this.rules?.addresses.includes(ip) !== true) return true;
    return this.#monoMs() < (this.#startedMs.get(this.rules.ticket?.id ?? -1) ?? -Infinity) + fenceLeaseMs;
  }

  startTicket(id: number): Promise<Ticket> {
    this.#startedMs.set(id, this.#monoMs());
    return Promise.resolve({ id, untilWallMs: 0 });
  }

  enforce = (rules: LeaseRules | undefined) => Promise.resolve(void (this.rules = rules));
  discardQueued = () => Promise.resolve(void this.discards++);
  ask = () => undefined;
  takeStamps = (asked: readonly FenceWitness[]) =>
    this.answering.filter((one) => asked.some(({ name }) => name === one));
}

class TestNode {
  readonly clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  readonly api = createMemoryApi(this.clock);
  readonly kernel = new FakeKernel(() => this.clock.monoMs());
  readonly events: string[] = [];
  fence!: NodeFence;
  uid = "";
  /** The address of the pod's sandbox; undefined once it is stopped. */
  ip: string | undefined = address;
  readonly #disk = createMemoryDisk();
  #scope: OwnedScope | undefined;
  #systemName = "";

  /** With one annotated pod, and the witnesses a and b. */
  static async start(spec: Partial<PodSpec> = {}, systemName = "Dell Inc. PowerEdge R650"): Promise<TestNode> {
    const node = new TestNode();
    node.#systemName = systemName;
    const { api } = node;
    await api.create(resources.nodes, { metadata: { name: "n" } });
    await api.create(resources.leases, { metadata: { namespace: "kube-node-lease", name: "n" } });
    const metadata = { namespace: "default", name: "db", annotations: { [failoverAnnotation]: "fence" } };
    const created = await api.create<Pod>(resources.pods, {
      metadata,
      spec: { nodeName: "n", containers: [], ...spec },
    });
    node.uid = created.ok ? (created.object.metadata.uid ?? "") : "";
    await node.propose("a", "b");
    await node.startKubelet();
    onTestFinished(() => node.killKubelet());
    return node;
  }

  async startKubelet(): Promise<void> {
    const { api: client, clock, kernel } = this;
    const onFailure = (_path: string, error: unknown): never => {
      throw error;
    };
    const scope = createScope("kubelet", { clock, onFailure });
    const prng = createPrng(String(clock.monoMs()));
    const informers = createInformers({ client, clock, prng, logger: silentTelemetry.logger });
    this.#scope = scope;
    this.fence = new NodeFence({
      client,
      clock,
      kernel,
      prng,
      disk: this.#disk,
      rootDir: "/kubelet",
      nodeName: "n",
      systemName: this.#systemName,
      telemetry: silentTelemetry,
      events: { record: ({ reason }) => void this.events.push(reason) },
      nodes: informers.of<Node>(resources.nodes),
      pods: informers.of<Pod>(resources.pods),
      runtime: { stopSandbox: () => Promise.resolve(void (this.ip = undefined)) },
      cache: { get: (uid) => this.#runtimePod(uid), refresh: () => Promise.resolve() },
      evict: (_uid, { reason }) => void this.events.push(reason),
    });
    await this.fence.load();
    this.fence.start(scope);
    informers.start(scope);
    await clock.advance(1_000);
  }

  async killKubelet(): Promise<void> {
    await this.#scope?.stop();
  }

  async annotate(name: string, value: unknown): Promise<void> {
    const { fault, lost } = this.api;
    this.api.fault = undefined;
    this.api.lost = undefined;
    const patch = { metadata: { annotations: { [name]: JSON.stringify(value) } } };
    await this.api.patch(resources.nodes, "n", patch, { type: "merge" });
    Object.assign(this.api, { fault, lost });
  }

  propose(...names: readonly string[]): Promise<void> {
    return this.annotate(
      fenceAnnotations.proposedWitnesses,
      names.map((name) => ({ name, address: "10.0.0.1" })),
    );
  }

  async object(): Promise<Node | undefined> {
    const found = await this.api.get<Node>(resources.nodes, "n");
    return found.ok ? found.object : undefined;
  }

  /** Whether the pod's first address had traffic `always`, `never` or `sometimes` in this time. */
  async traffic(durationMs: number): Promise<string> {
    const seen = new Set<boolean>();
    for (let passedMs = 0; passedMs < durationMs; passedMs += 50) {
      await this.clock.advance(50);
      seen.add(this.ip !== undefined && this.kernel.passes(address));
    }
    if (seen.size > 1) return "sometimes";
    return seen.has(true) ? "always" : "never";
  }

  /** Resolves when the lease has run out. */
  async cutOff(): Promise<void> {
    this.kernel.answering = [];
    this.api.fault = apiDown;
    this.api.cutWatches();
    await this.clock.advance(fenceLeaseMs);
  }

  #runtimePod(uid: string): RuntimePod {
    const sandbox = { id: "s", attempt: 0, createdMs: 0, ready: this.ip !== undefined, ips: [this.ip ?? address] };
    return { ...emptyRuntimePod(uid, "default", "db"), sandboxes: [sandbox] };
  }
}

test("half of the witnesses, or the API server, keep the pod running", async () => {
  const node = await TestNode.start();
  expect(fenceLeaseOf(await node.object())?.pods).toEqual([{ uid: node.uid, ips: [address] }]);
  node.kernel.answering = ["b"];
  node.api.fault = apiDown;
  expect(await node.traffic(10_000)).toBe("always");
  node.kernel.answering = [];
  node.api.fault = undefined;
  expect(await node.traffic(10_000)).toBe("always");
  expect([node.events, node.kernel.discards]).toEqual([[], 0]);
});

test("without either it pauses, and resumes with an Event if the node was not fenced", async () => {
  const node = await TestNode.start();
  await node.cutOff();
  expect(await node.traffic(5_000)).toBe("never");
  expect([node.fence.isPaused(node.uid), node.fence.isPaused("other"), node.kernel.discards]).toEqual([true, false, 1]);
  await node.annotate(fenceAnnotations.fence, { id: "1", phase: "revoking" });
  node.api.fault = undefined;
  await node.clock.advance(3_000);
  expect(await node.traffic(5_000)).toBe("always");
  expect([fenceOf(await node.object()), node.events]).toEqual([undefined, ["FencePaused"]]);
});

test("a fenced node kills the pod before it has traffic, and keeps the fence until the pod is deleted", async () => {
  const node = await TestNode.start();
  await node.cutOff();
  await node.annotate(fenceAnnotations.fence, { id: "1", phase: "fenced" });
  node.api.fault = undefined;
  expect(await node.traffic(10_000)).toBe("never");
  expect([node.ip, fenceOf(await node.object())?.phase]).toEqual([undefined, "fenced"]);
  await expect(node.fence.beforeStart(node.uid)).rejects.toThrow("had been fenced");
  await node.api.delete(resources.pods, "default/db", { gracePeriodSeconds: 0 });
  await node.clock.advance(30_000);
  const object = await node.object();
  expect([fenceOf(object), fenceLeaseOf(object), node.kernel.rules]).toEqual([undefined, undefined, undefined]);
});

test("so does a node whose Node was deleted with its fence, and registered again", async () => {
  const node = await TestNode.start();
  await node.cutOff();
  node.api.fault = undefined;
  await node.api.delete(resources.pods, "default/db", { gracePeriodSeconds: 0 });
  await node.api.delete(resources.nodes, "n");
  await node.api.create(resources.nodes, { metadata: { name: "n" } });
  expect(await node.traffic(30_000)).toBe("never");
  expect([node.ip, node.kernel.rules]).toEqual([undefined, undefined]);
});

test("a new sandbox is guarded before its containers start, also without an API server", async () => {
  const node = await TestNode.start();
  await node.cutOff();
  node.ip = "10.244.1.3";
  await node.fence.beforeStart(node.uid);
  expect([node.kernel.passes(node.ip), node.kernel.passes(address)]).toEqual([false, true]);
});

test("a kubelet that starts without an API server renews the lease with its former witnesses", async () => {
  const node = await TestNode.start();
  await node.killKubelet();
  node.api.fault = apiDown;
  await node.startKubelet();
  expect(await node.traffic(10_000)).toBe("always");
});

test("a kubelet that stops releases the pod, unless it cannot tell the cluster", async () => {
  for (const [fault, traffic] of [
    [undefined, "always"],
    [apiDown, "sometimes"],
  ] as const) {
    const node = await TestNode.start();
    node.api.fault = fault;
    await Promise.all([node.fence.withdraw(), node.clock.advance(100)]);
    await node.killKubelet();
    expect(await node.traffic(10_000)).toBe(traffic);
    node.api.fault = undefined;
    expect(fenceLeaseOf(await node.object()) === undefined).toBe(fault === undefined);
  }
});

test("a kubelet that stops releases a pod whose first declaration has an unknown outcome", async () => {
  const node = await TestNode.start();
  await Promise.all([node.fence.withdraw(), node.clock.advance(100)]);
  await node.killKubelet();
  node.api.fault = (verb, type) => (verb === "patch" && type === resources.nodes ? apiDown() : undefined);
  await node.startKubelet();
  expect(node.kernel.rules?.addresses).toEqual([address]);
  node.api.fault = undefined;
  await Promise.all([node.fence.withdraw(), node.clock.advance(100)]);
  await node.killKubelet();
  expect(await node.traffic(10_000)).toBe("always");
  expect(fenceLeaseOf(await node.object())).toBeUndefined();
});

test("while a change of witnesses has an unknown outcome, neither list alone renews the lease", async () => {
  const node = await TestNode.start();
  node.api.lost = (verb, type) => (verb === "patch" && type === resources.nodes ? 60_000 : undefined);
  await node.propose("c");
  await node.clock.advance(1_000);
  for (const [answering, traffic] of [
    [["a", "b"], "never"],
    [["c"], "never"],
    [["a", "c"], "always"],
  ] as const) {
    await node.cutOff();
    node.kernel.answering = [...answering];
    await node.clock.advance(2_000);
    expect(await node.traffic(2_000)).toBe(traffic);
  }
});

test("witnesses change only after a write of the node's Lease, which delays a fence", async () => {
  const node = await TestNode.start();
  node.api.fault = (_verb, type) => (type === resources.leases ? apiDown() : undefined);
  await node.propose("c");
  expect(await node.traffic(10_000)).toBe("always");
  expect(fenceLeaseOf(await node.object())?.witnesses.map(({ name }) => name)).toEqual(["a", "b"]);
});

test("a node without witnesses, and a pod that loses its annotation, need no lease", async () => {
  const alone = await TestNode.start();
  await alone.propose();
  const released = await TestNode.start();
  await released.api.patch(resources.pods, "default/db", { metadata: { annotations: null } }, { type: "merge" });
  for (const node of [alone, released]) {
    await node.clock.advance(1_000);
    await node.cutOff();
    expect(await node.traffic(5_000)).toBe("always");
  }
});

test("a pod that cannot be fenced is told so once, and is neither declared nor paused", async () => {
  const node = await TestNode.start({ hostNetwork: true });
  await node.clock.advance(200_000);
  expect([fenceLeaseOf(await node.object()), node.kernel.rules, node.events]).toEqual([
    undefined,
    undefined,
    ["NotFenced"],
  ]);
});

test.for([
  "QEMU Standard PC (Q35 + ICH9, 2009)",
  "OpenStack Foundation OpenStack Nova",
  "VMware, Inc. VMware7,1",
  "innotek GmbH VirtualBox",
  "Microsoft Corporation Virtual Machine",
  "Xen HVM domU",
])("a pod on %s has a fence only while its Node says that it is never suspended", async (systemName) => {
  const node = await TestNode.start({}, systemName);
  const declaredWith = async (value: string | null): Promise<number> => {
    const patch = { metadata: { labels: { [neverSuspendedLabel]: value } } };
    await node.api.patch(resources.nodes, "n", patch, { type: "merge" });
    await node.clock.advance(1_000);
    return fenceLeaseOf(await node.object())?.pods.length ?? 0;
  };
  expect([await declaredWith("false"), node.events]).toEqual([0, ["NotFenced"]]);
  expect([await declaredWith("true"), await declaredWith(null)]).toEqual([1, 0]);
  expect(node.kernel.rules).toBeUndefined();
});
