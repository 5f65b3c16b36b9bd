// A node and its pods, like upstream's NodeInfo. Totals are updated as pods are added and removed, so filters never
// recompute them. Only ClusterCache mutates one, and preemption its own copies.
import { assert } from "@keelson/base";
import {
  jsonEqual,
  parseQuantity,
  quantityValue,
  type Node,
  type ObjectKey,
  type Taint,
  type Labels,
} from "@keelson/api";
import { addAmounts, amountsOf, noAmounts, subtractAmounts, type Amounts } from "./amounts.ts";
import type { HostPort, PodInfo } from "./pod-info.ts";

/** What plugins see. */
export interface NodeView {
  readonly name: string;
  readonly node: Node;
  readonly labels: Labels;
  readonly taints: readonly Taint[];
  readonly allocatable: Amounts;
  readonly podsMax: number;
  readonly requested: Amounts;
  /** Like `requested`, with small defaults for pods without requests (upstream's NonZeroRequested). */
  readonly weighed: Amounts;
  readonly pods: ReadonlyMap<ObjectKey, PodInfo>;
  /** Images by every name they have, with their size in bytes. */
  readonly images: ReadonlyMap<string, number>;
  portIsFree(port: HostPort): boolean;
  /** A copy of the node with these pods added. */
  with(pods: readonly PodInfo[]): NodeView;
}

export class NodeState implements NodeView {
  node: Node;
  labels: Labels = {};
  taints: readonly Taint[] = [];
  allocatable: Amounts = noAmounts;
  podsMax = 0;
  requested: Amounts = noAmounts;
  weighed: Amounts = noAmounts;
  images: ReadonlyMap<string, number> = new Map();
  /** The node's slot in the cluster cache. */
  slot = -1;
  readonly pods = new Map<ObjectKey, PodInfo>();
  readonly #ports = new Map<string, number>();

  constructor(node: Node, twin?: NodeState) {
    this.node = node;
    if (twin === undefined) this.#read(node);
    else this.#take(twin);
  }

  get name(): string {
    return this.node.metadata?.name ?? "";
  }

  /** Returns true if a field that plug-ins read has changed; false for a heartbeat. */
  update(node: Node): boolean {
    const before = this.node;
    this.node = node;
    if (jsonEqual(schedulingFieldsOf(before), schedulingFieldsOf(node))) return false;
    this.#read(node);
    return true;
  }

  #read(node: Node): void {
    this.labels = node.metadata?.labels ?? {};
    this.taints = node.spec?.taints ?? [];
    this.allocatable = amountsOf(node.status?.allocatable);
    this.podsMax = quantityValue(
      parseQuantity(String(node.status?.allocatable?.["pods"] ?? "0")) ?? { nanos: 0n, format: "DecimalSI" },
    );
    const images = new Map<string, number>();
    for (const image of node.status?.images ?? [])
      for (const name of image.names ?? []) images.set(name, Number(image.sizeBytes ?? 0));
    this.images = images;
  }

  add(pod: PodInfo): void {
    assert(!this.pods.has(pod.key), "a pod is counted once", { pod: pod.key, node: this.name });
    this.pods.set(pod.key, pod);
    this.requested = addAmounts(this.requested, pod.request);
    this.weighed = addAmounts(this.weighed, pod.weight);
    for (const port of pod.hostPorts) this.#ports.set(portId(port), (this.#ports.get(portId(port)) ?? 0) + 1);
  }

  remove(key: ObjectKey): void {
    const pod = this.pods.get(key);
    if (pod === undefined) return;
    this.pods.delete(key);
    this.requested = subtractAmounts(this.requested, pod.request);
    this.weighed = subtractAmounts(this.weighed, pod.weight);
    for (const port of pod.hostPorts) {
      const left = (this.#ports.get(portId(port)) ?? 0) - 1;
      if (left > 0) this.#ports.set(portId(port), left);
      else this.#ports.delete(portId(port));
    }
  }

  /** A port on the wildcard address conflicts with the same port on any address. */
  portIsFree(port: HostPort): boolean {
    if (this.#ports.size === 0) return true;
    const suffix = `/${port.protocol}/${port.port}`;
    if (port.ip !== "0.0.0.0") return !this.#ports.has(port.ip + suffix) && !this.#ports.has(`0.0.0.0${suffix}`);
    for (const used of this.#ports.keys()) if (used.endsWith(suffix)) return false;
    return true;
  }

  with(pods: readonly PodInfo[]): NodeState {
    const twin = this.copy();
    for (const pod of pods) if (!twin.pods.has(pod.key)) twin.add(pod);
    return twin;
  }

  copy(): NodeState {
    return new NodeState(this.node, this);
  }

  #take(twin: NodeState): void {
    this.slot = twin.slot;
    this.labels = twin.labels;
    this.taints = twin.taints;
    this.allocatable = twin.allocatable;
    this.podsMax = twin.podsMax;
    this.requested = twin.requested;
    this.weighed = twin.weighed;
    this.images = twin.images;
    for (const [key, pod] of twin.pods) this.pods.set(key, pod);
    for (const [port, pods] of twin.#ports) this.#ports.set(port, pods);
  }
}

function schedulingFieldsOf({ metadata, spec, status }: Node): unknown {
  return [metadata?.labels, spec, status?.allocatable, status?.images];
}

function portId(port: HostPort): string {
  return `${port.ip}/${port.protocol}/${port.port}`;
}
