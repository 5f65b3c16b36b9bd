// The failure detector's verdicts as the rest of the world sees them: the nodes that the rules avoid, the report for
// other programs, the log, Events and metrics.
import { type Node, WitnessRing } from "@keelson/api";
import type { Prng } from "@keelson/base";
import type { EventRecorder, Informer } from "@keelson/control";
import type { Clock, Counter, Telemetry } from "@keelson/ports";
import {
  reachableReason,
  type ReportedNode,
  roundMs,
  unreachableEventRepeatMs,
  unreachableReason,
  type Verdict,
} from "@keelson/reachability";
import { addressesOf, isReady } from "../node-view.ts";
import { announceDelayMsPerNode, relapseMsMax, reportAfterMs } from "./limits.ts";
import type { ReportFeed } from "./report-feed.ts";

export type VerdictsWorld = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly telemetry: Telemetry;
  readonly recorder: EventRecorder;
  readonly nodes: Informer<Node>;
  readonly nodeName: string;
  readonly feed: ReportFeed;
  /** Called with all nodes that are not reachable, whenever something about them has changed. */
  readonly onChange: (nodes: readonly ReportedNode[]) => void;
};

/** A node that is not reachable. */
type Entry = {
  readonly verdict: ReportedNode["verdict"];
  /** When the next Event is due. */
  announceAtMs: number;
  isAnnounced: boolean;
  /** Whether other nodes miss it too. */
  isConfirmed?: boolean;
  /** Whether it has been silent for `reportAfterMs`, and still is. */
  isLongSilent?: boolean;
  /** `answering`: it only waits out its hold-down. `relapsed`: it was briefly silent again during one, so its link flaps. */
  recovery?: "answering" | "relapsed" | undefined;
};

const logMessages: Readonly<Record<Verdict, string>> = {
  unreachable: "a node is unreachable; avoiding its endpoints",
  unknown: "a node does not answer ICMP echo requests; its endpoints stay in use",
  reachable: "a node is reachable again",
};

export class Verdicts {
  readonly #world: VerdictsWorld;
  readonly #entries = new Map<string, Entry>();
  readonly #losses: Counter;
  #reported: readonly ReportedNode[] = [];
  #hasChanged = false;

  constructor(world: VerdictsWorld) {
    const { metrics } = world.telemetry;
    this.#world = world;
    this.#losses = metrics.counter("keelson_proxy_node_losses_total", "Times that another node became unreachable.");
    this.#losses.add(0);
    const unreachable = metrics.gauge("keelson_proxy_unreachable_nodes", "Nodes whose endpoints this node avoids.");
    const unmonitored = metrics.gauge(
      "keelson_proxy_unmonitored_nodes",
      "Nodes that do not answer this node's ICMP echo requests, and whose endpoints stay in use.",
    );
    metrics.onCollect(() => {
      const count = this.#entries.values().reduce((sum, { verdict }) => sum + Number(verdict === "unreachable"), 0);
      unreachable.set(count);
      unmonitored.set(this.#entries.size - count);
    });
  }

  /** Takes over a node that the last run found unreachable, and has probably announced. */
  restore(name: string): void {
    this.#entries.set(name, { verdict: "unreachable", announceAtMs: this.#nextTurnMs(), isAnnounced: true });
    this.#hasChanged = true;
  }

  /** Reports that there will be no verdicts, and why. */
  fail(problem: string): void {
    this.#world.feed.publish({ nodes: [], problem });
  }

  /** Takes the news that a Node was changed or deleted. */
  nodeChanged(name: string): void {
    if (this.#entries.size > 0) this.#hasChanged = true;
    if (this.#world.nodes.get(name) === undefined) this.#entries.delete(name);
  }

  /** Takes the nodes that other nodes miss too, and publishes a change at once. */
  confirm(names: ReadonlySet<string>): void {
    for (const [name, entry] of this.#entries) {
      if (entry.isConfirmed !== names.has(name)) this.#hasChanged = true;
      entry.isConfirmed = names.has(name);
    }
    this.update(new Map());
  }

  /** The addresses of a node that is not reachable, as they were last reported. */
  reportedAddressesOf(name: string): readonly string[] {
    return this.#reported.find((node) => node.name === name)?.addresses ?? [];
  }

  /** Takes the changes of one round and the detector's `silences`, and publishes whatever is new. */
  update(changes: ReadonlyMap<string, Verdict>, silences?: ReadonlyMap<string, number>): void {
    for (const [name, verdict] of changes) this.#change(name, verdict);
    for (const [name, silenceMs] of silences ?? []) this.#noteSilence(name, silenceMs);
    for (const [name, entry] of this.#entries) this.#announceIfDue(name, entry);
    if (!this.#hasChanged && this.#world.feed.hasReport) return;
    this.#hasChanged = false;
    const nodes = this.#reportedNodes();
    this.#reported = nodes;
    if (this.#world.feed.publish({ nodes, witnessed: this.#witnessed() })) this.#world.onChange(nodes);
  }

  #noteSilence(name: string, silenceMs: number): void {
    const entry = this.#entries.get(name);
    if (entry === undefined) return;
    const isLongSilent = silenceMs >= reportAfterMs;
    const recovery = nextRecovery(entry.recovery, silenceMs);
    if ((entry.isLongSilent ?? false) === isLongSilent && entry.recovery === recovery) return;
    entry.isLongSilent = isLongSilent;
    entry.recovery = recovery;
    this.#hasChanged = true;
  }

  #witnessed(): readonly string[] {
    const { nodeName, nodes } = this.#world;
    const silent = [...this.#entries].filter(([, entry]) => entry.isLongSilent === true).map(([name]) => name);
    if (silent.length === 0) return [];
    const ring = new WitnessRing(nodes.list());
    return silent.filter((name) => ring.witnessesOf(name).includes(nodeName)).sort();
  }

  #change(name: string, verdict: Verdict): void {
    const { nodeName, telemetry } = this.#world;
    telemetry.logger.log(verdict === "reachable" ? "info" : "warn", logMessages[verdict], { node: name });
    if (verdict === "unreachable") this.#losses.add(1);
    const before = this.#entries.get(name);
    if (before?.verdict === "unreachable" && before.isAnnounced)
      this.#record(name, reachableReason, `Node ${nodeName} sends new connections to this node again`);
    if (verdict === "reachable") this.#entries.delete(name);
    else this.#entries.set(name, { verdict, announceAtMs: this.#nextTurnMs(), isAnnounced: false });
    this.#hasChanged = true;
  }

  /** Once a Node is not ready, the cluster knows. So after a power cut in a large cluster, most nodes announce nothing. */
  #announceIfDue(name: string, entry: Entry): void {
    const { clock, nodeName, nodes } = this.#world;
    if (clock.monoMs() < entry.announceAtMs) return;
    if (!isReady(nodes.get(name))) {
      entry.announceAtMs = this.#nextTurnMs();
      return;
    }
    if (!entry.isAnnounced) this.#hasChanged = true;
    entry.isAnnounced = true;
    entry.announceAtMs = clock.monoMs() + unreachableEventRepeatMs;
    if (entry.verdict === "unreachable")
      this.#record(name, unreachableReason, `Node ${nodeName} cannot reach this node, and avoids its endpoints`);
  }

  #nextTurnMs(): number {
    const { clock, nodes, prng } = this.#world;
    return clock.monoMs() + prng.float() * nodes.size * announceDelayMsPerNode;
  }

  /** `kubectl describe node` finds Events by the node's name in the place of its UID. */
  #record(name: string, reason: string, message: string): void {
    const subject = { apiVersion: "v1", kind: "Node", name, uid: name };
    const type = reason === unreachableReason ? "Warning" : "Normal";
    this.#world.recorder.record({ subject, type, reason, message }, "keelson-proxy");
  }

  #reportedNodes(): readonly ReportedNode[] {
    const { nodes } = this.#world;
    if (this.#entries.size === 0) return [];
    // A kubelet writes its Node's addresses. One that names another's address must not get that node avoided.
    const inUse = nodes
      .list()
      .filter(({ metadata }) => this.#entries.get(metadata.name ?? "")?.verdict !== "unreachable");
    const addressesInUse = new Set(inUse.flatMap(addressesOf));
    return [...this.#entries].map(([name, { verdict, isAnnounced, isConfirmed, recovery }]) => ({
      name,
      verdict,
      addresses: addressesOf(nodes.get(name)).filter((address) => !addressesInUse.has(address)),
      isAnnounced: isAnnounced && recovery !== "answering" && isReady(nodes.get(name)),
      isUnconfirmed: isConfirmed !== true,
    }));
  }
}

/** One silent round is packet loss, and no relapse. */
function nextRecovery(before: Entry["recovery"], silenceMs: number): Entry["recovery"] {
  if (before === undefined || silenceMs >= relapseMsMax) return silenceMs === 0 ? "answering" : undefined;
  return silenceMs > roundMs ? "relapsed" : before;
}
