// A cluster of failure detectors on the simulator's scheduler, over a network with loss, delay, one-way partitions and
// firewalls. As in reality, a node's kernel answers echo requests whatever its process does.
import { createPrng, must, type Prng } from "@keelson/base";
import { Scheduler } from "@keelson/sim";
import { type Echo, FailureDetector } from "../src/detector.ts";
import { connectTimeoutMs, roundMs } from "../src/limits.ts";
import type { SavedPeer, Verdict } from "../src/peer.ts";

export type SimulatedNode = {
  readonly name: string;
  /** Without power, it neither probes nor answers. */
  isPowered: boolean;
  /** Its listed endpoints accept connections. */
  isServing: boolean;
  /** Its firewall drops echo requests, or all of the probes. Real traffic passes the first, and not the second. */
  firewall: "none" | "icmp" | "all";
  /** Its process runs no round before this time. */
  stalledUntilMs: number;
  /** The names of the nodes that its packets do not reach. */
  readonly cutTo: Set<string>;
  detector: FailureDetector;
  replies: Echo[];
  requests: Uint8Array[];
};

/** A change of one node's verdict about another. */
export type Change = { readonly atMs: number; readonly by: string; readonly of: string; readonly verdict: Verdict };

export class SimulatedCluster {
  readonly nodes: readonly SimulatedNode[];
  readonly changes: Change[] = [];
  /** The probability that a packet is lost, and the longest time that it travels. */
  readonly network = { loss: 0, delayMsMax: 2 };
  /** The most echo requests that any node has sent, and has received, in one round; and all TCP attempts. */
  readonly counts = { sentMax: 0, receivedMax: 0, connects: 0 };
  readonly #prng: Prng;
  readonly #scheduler: Scheduler;
  readonly #byName: ReadonlyMap<string, SimulatedNode>;

  /** The nodes are named `n0`, `n1` and so on, and a node's name is also its address. */
  constructor(size: number, seed: number) {
    this.#prng = createPrng(seed);
    this.#scheduler = new Scheduler({ prng: this.#prng.fork("order"), drain: () => undefined, eventsMax: 1e9 });
    const names = Array.from({ length: size }, (_, index) => `n${index}`);
    this.nodes = names.map((name) => ({
      name,
      isPowered: true,
      isServing: true,
      firewall: "none",
      stalledUntilMs: 0,
      cutTo: new Set(),
      detector: this.#newDetector(name, names, []),
      replies: [],
      requests: [],
    }));
    this.#byName = new Map(this.nodes.map((node) => [node.name, node]));
    for (const node of this.nodes) this.#after(this.#prng.float() * roundMs, () => this.#round(node));
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  node(name: string): SimulatedNode {
    return must(this.#byName.get(name), "the cluster has that node");
  }

  run(durationMs: number): void {
    this.#scheduler.run(this.nowMs + durationMs);
  }

  /** Replaces the node's process by one that has its state file, and begins after `downMs`. */
  restart(node: SimulatedNode, downMs: number): void {
    node.detector = this.#newDetector(node.name, [...this.#byName.keys()], node.detector.save());
    node.stalledUntilMs = this.nowMs + downMs;
  }

  #newDetector(own: string, names: readonly string[], saved: readonly SavedPeer[]): FailureDetector {
    const detector = new FailureDetector({ prng: createPrng(this.#prng.u32()), addressOf: (name) => name });
    for (const peer of saved) detector.add(peer.name, peer);
    for (const name of names) if (name !== own) detector.add(name);
    return detector;
  }

  /** One turn of the loop in services/kube-proxy/src/reachability/monitor.ts. */
  #round(node: SimulatedNode): void {
    this.#after(roundMs + this.#prng.float(), () => this.#round(node));
    if (!node.isPowered || this.nowMs < node.stalledUntilMs) return;
    const { counts } = this;
    const { detector } = node;
    counts.receivedMax = Math.max(counts.receivedMax, node.requests.length);
    for (const reply of node.replies.splice(0)) detector.replied(reply);
    for (const payload of node.requests.splice(0)) detector.requested(payload);
    const { requests, connects, changes } = detector.round();
    counts.sentMax = Math.max(counts.sentMax, requests.length);
    counts.connects += connects.length;
    for (const request of requests) this.#echo(node, request);
    for (const name of connects) this.#connect(node, name);
    for (const [of, verdict] of changes) this.changes.push({ atMs: this.nowMs, by: node.name, of, verdict });
  }

  #echo(from: SimulatedNode, echo: Echo): void {
    const to = this.node(echo.address);
    this.#carry(from, to, () => {
      if (to.firewall !== "none") return;
      to.requests.push(echo.payload);
      this.#carry(to, from, () => void from.replies.push(echo));
    });
  }

  #connect(from: SimulatedNode, name: string): void {
    const to = this.node(name);
    const { detector } = from;
    const deadlineMs = this.nowMs + connectTimeoutMs;
    this.#carry(from, to, () => {
      if (to.firewall === "all") return;
      this.#carry(to, from, () => {
        if (this.nowMs > deadlineMs) return;
        detector.connected(name);
        if (to.isServing) detector.served(name);
      });
    });
  }

  #carry(from: SimulatedNode, to: SimulatedNode, arrive: () => void): void {
    if (from.cutTo.has(to.name) || this.#prng.chance(this.network.loss)) return;
    this.#after(this.#prng.float() * this.network.delayMsMax, () => {
      if (to.isPowered) arrive();
    });
  }

  #after(delayMs: number, run: () => void): void {
    this.#scheduler.schedule(delayMs, 0, run);
  }
}
