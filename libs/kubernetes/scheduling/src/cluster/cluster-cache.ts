// The scheduler cache: nodes and their pods as the API reports them, plus assumed pods, whose binding is still in
// flight. Invariant: a pod is counted on at most one node, and the API's state replaces an assumption.
import { keyOf, type Labels, type Node, type ObjectKey, type Pod } from "@keelson/api";
import { LRUCache } from "lru-cache";
import { countsMax, groupsMax, podClassesMax, topologiesMax } from "../limits.ts";
import type { PodClass } from "../pod-class.ts";
import type { DeclaredTerm } from "./affinity-terms.ts";
import type { ClusterView } from "./cluster-view.ts";
import { ScratchBuffers } from "./scratch-buffers.ts";
import { ImageIndex } from "./image-index.ts";
import { NodeGroup } from "./node-group.ts";
import { NodeSlots } from "./node-slots.ts";
import { NodeState, type NodeView } from "./node-state.ts";
import { PodCounts, type PodCountQuery } from "./pod-counts.ts";
import { PodIndex } from "./pod-index.ts";
import { podInfo, type PodInfo, renewedInfo } from "./pod-info.ts";
import { Nominator } from "./nominator.ts";
import { Topology } from "./topology.ts";
import { noVolumes, type VolumeView } from "./volume-view.ts";

type Lookups = Pick<ClusterView, "serviceSelectors" | "namespaceLabels" | "volumes"> &
  Partial<Pick<ClusterView, "devices">>;
type Placement = { readonly node: string; readonly info: PodInfo; readonly assumed: boolean };

export class ClusterCache implements ClusterView {
  readonly slots = new NodeSlots();
  readonly room = new ScratchBuffers();
  readonly #states = new Map<string, NodeState>();
  readonly #placements = new Map<ObjectKey, Placement>();
  /** Pods whose node is not known (yet), by node name. */
  readonly #podsWithoutNode = new Map<string, Map<ObjectKey, PodInfo>>();
  readonly #lookups: Lookups;
  readonly promises = new Nominator((node) => this.#note(node));
  readonly #pods = new PodIndex();
  readonly #images = new ImageIndex();
  /** Cluster-wide derived data, computed on first use and then updated incrementally. */
  readonly #topologies = computedValues<Topology>(topologiesMax);
  readonly #groups = computedValues<NodeGroup>(groupsMax);
  readonly #counts = computedValues<PodCounts>(countsMax);
  readonly classes = computedValues<PodClass>(podClassesMax);
  #namespacesChanged = 0;
  #choices = 0;

  constructor(lookups: Partial<Lookups> = {}) {
    this.#lookups = { serviceSelectors: () => [], namespaceLabels: () => undefined, volumes: noVolumes, ...lookups };
  }

  /** In name order. */
  get nodes(): readonly NodeState[] {
    const { order, size } = this.slots;
    return Array.from(order.subarray(0, size), (slot) => this.slots.at(slot) as NodeState);
  }

  get nodeCount(): number {
    return this.slots.size;
  }

  at(slot: number): NodeState | undefined {
    return this.slots.at(slot);
  }

  node(name: string): NodeState | undefined {
    return this.#states.get(name);
  }

  count(question: PodCountQuery): PodCounts {
    const { key, topologyKey, among } = question;
    const create = (): PodCounts => {
      const present = among === undefined ? undefined : this.#pods.slotsOf(among);
      return new PodCounts(question, this.slots, this.#topology(topologyKey), present);
    };
    const counts = this.#counts.memo(key, { context: create });
    counts.catchUp();
    return counts;
  }

  group(key: string, topologyKey: string, counts: (node: NodeView) => boolean): NodeGroup {
    const create = (): NodeGroup => new NodeGroup(this.slots, this.#topology(topologyKey), counts);
    const group = this.#groups.memo(key, { context: create });
    group.catchUp();
    return group;
  }

  termsAbout(pod: PodInfo): readonly DeclaredTerm[] {
    return this.#pods.termsAbout(pod, this);
  }

  usersOf(claim: ObjectKey): ReadonlyMap<ObjectKey, number> | undefined {
    return this.#pods.usersOf(claim);
  }

  nodesWith(image: string): ReadonlyMap<number, number> | undefined {
    return this.#images.nodesWith(image);
  }

  serviceSelectors(namespace: string, labels: Labels): readonly Labels[] {
    return this.#lookups.serviceSelectors(namespace, labels);
  }

  namespaceLabels(namespace: string): Labels | undefined {
    return this.#lookups.namespaceLabels(namespace);
  }

  get namespacesChanged(): number {
    return this.#namespacesChanged;
  }

  /** Records that a namespace's labels changed. */
  noteNamespaces(): void {
    this.#namespacesChanged++;
  }

  get volumes(): VolumeView {
    return this.#lookups.volumes;
  }

  get devices(): ClusterView["devices"] {
    return this.#lookups.devices;
  }

  /** Pods nominated to the node that take precedence over this one. */
  promisedBefore(pod: PodInfo, node: string): readonly PodInfo[] {
    return this.promises.before(pod, node);
  }

  /** Whether any scheduled pod has a lower priority. */
  anyPodBelow(priority: number): boolean {
    return this.#pods.anyBelow(priority);
  }

  setNode(node: Node): void {
    const name = node.metadata?.name ?? "";
    const present = this.#states.get(name);
    if (present !== undefined) return this.#update(present, node);
    const state = new NodeState(node);
    this.slots.add(state);
    this.#states.set(name, state);
    this.#images.add(state.images, state.slot);
    for (const info of this.#podsWithoutNode.get(name)?.values() ?? []) this.#count(state, info);
    this.#podsWithoutNode.delete(name);
  }

  #update(state: NodeState, node: Node): void {
    const { images } = state;
    if (!state.update(node)) return;
    this.#images.remove(images, state.slot);
    this.#images.add(state.images, state.slot);
    this.slots.note(state.slot);
  }

  removeNode(name: string): void {
    const state = this.#states.get(name);
    if (state === undefined) return;
    for (const info of state.pods.values()) this.#pods.remove(info, state.slot);
    if (state.pods.size > 0) this.#podsWithoutNode.set(name, new Map(state.pods));
    this.#images.remove(state.images, state.slot);
    this.#states.delete(name);
    this.slots.remove(state);
  }

  /** Adds or updates a pod that the API reports as bound and not finished. */
  setPod(pod: Pod): void {
    const key = keyOf(pod);
    const node = pod.spec?.nodeName ?? "";
    const placement = this.#placements.get(key);
    const renewed = placement?.node === node ? renewedInfo(placement.info, pod) : undefined;
    if (renewed === undefined) return this.#place(podInfo(pod), node, false);
    // Nothing that plug-ins read has changed: only the status, or the binding was confirmed.
    this.#placements.set(key, { node, info: renewed, assumed: false });
    (this.#states.get(node)?.pods ?? this.#podsWithoutNode.get(node))?.set(key, renewed);
  }

  removePod(key: ObjectKey): void {
    const placement = this.#placements.get(key);
    if (placement === undefined) return;
    this.#placements.delete(key);
    const state = this.#states.get(placement.node);
    if (state === undefined) {
      this.#podsWithoutNode.get(placement.node)?.delete(key);
      return;
    }
    this.#pods.remove(placement.info, state.slot);
    state.remove(key);
    this.slots.note(state.slot);
  }

  /** Counts a pod on its chosen node before the binding is confirmed. */
  assume(info: PodInfo, node: string): void {
    this.#place(info, node, true);
    const state = this.#states.get(node);
    if (state !== undefined) this.slots.lastChosen[state.slot] = ++this.#choices;
  }

  /** Undoes `assume` after a failed binding. No effect if the API confirmed the pod or another pod has its name. */
  forget(pod: PodInfo): void {
    if (this.isAssumed(pod.key, pod.uid)) this.removePod(pod.key);
  }

  isAssumed(key: ObjectKey, uid: string): boolean {
    const placement = this.#placements.get(key);
    return placement?.assumed === true && placement.info.uid === uid;
  }

  /** Name of the node a pod is counted on. */
  nodeOf(key: ObjectKey): string | undefined {
    return this.#placements.get(key)?.node;
  }

  #topology(key: string): Topology {
    return this.#topologies.memo(key, { context: () => new Topology(key, this.slots) });
  }

  #place(info: PodInfo, node: string, assumed: boolean): void {
    this.removePod(info.key);
    this.#placements.set(info.key, { node, info, assumed });
    const state = this.#states.get(node);
    if (state !== undefined) return this.#count(state, info);
    const waiting = this.#podsWithoutNode.get(node) ?? new Map<ObjectKey, PodInfo>();
    this.#podsWithoutNode.set(node, waiting.set(info.key, info));
  }

  #count(state: NodeState, info: PodInfo): void {
    state.add(info);
    this.#pods.add(info, state.slot);
    this.slots.note(state.slot);
  }

  #note(node: string): void {
    const state = this.#states.get(node);
    if (state !== undefined) this.slots.note(state.slot);
  }
}

/** A cache whose `memo` is given, as its context, the function that computes a missing value. A key must identify every input. */
function computedValues<Value extends object>(max: number): LRUCache<string, Value, () => Value> {
  return new LRUCache<string, Value, () => Value>({ max, memoMethod: (_key, _stale, { context: create }) => create() });
}
