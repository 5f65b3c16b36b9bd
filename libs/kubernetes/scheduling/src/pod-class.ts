// An equivalence class of pods, with its cached filter result and score for each node. A node is evaluated again only
// after it changes.
import type { ObjectKey } from "@keelson/api";
import type { ClusterCache } from "./cluster/cluster-cache.ts";
import { type ChangeReader, ensureLength } from "./cluster/node-slots.ts";
import type { NodeState, NodeView } from "./cluster/node-state.ts";
import { needsKey, type PodNeeds } from "./cluster/pod-info.ts";
import { dynamicResources } from "./devices/claims.ts";
import { withDeviceResources } from "./devices/extended-resources.ts";
import { onlyNode } from "./filters/node-filters.ts";
import type { NodeFilter, Rejection, ScorePlugin, SlotFilter } from "./framework.ts";
import { rejectionsKeptMax } from "./limits.ts";
import type { SchedulingProfile } from "./profile.ts";
import { normalizeScores } from "./scores/normalize.ts";
import { Victims } from "./victims.ts";

/** `amounts` holds raw scores by slot. It exists only for normalized scores, once some node has a non-zero one. */
type NodeScore = {
  readonly plugin: ScorePlugin;
  readonly scale: "as-is" | "most" | "least";
  readonly of: (node: NodeView) => number;
  amounts: Int32Array | undefined;
};

/** Returns the pod's equivalence class, brought up to date with all node changes. */
export function classOf(pod: PodNeeds, cluster: ClusterCache, profile: SchedulingProfile): PodClass {
  const { devices } = cluster;
  const mayClaim = pod.request.scalars.size > 0 && devices !== undefined && profile.filters.includes(dynamicResources);
  const needs = mayClaim ? withDeviceResources(pod, devices) : pod;
  // A pod that is pinned to one node is not worth caching.
  if (onlyNode(pod, profile.filters) !== undefined) return new PodClass(needs, cluster, profile);
  const create = (): PodClass => new PodClass(needs, cluster, profile);
  // Devices change while their nodes do not, so results that depend on them cannot be cached.
  const podClass =
    needs.deviceResources === undefined
      ? cluster.classes.memo(`${profile.schedulerName} ${needsKey(pod)}`, { context: create })
      : create();
  podClass.catchUp();
  return podClass;
}

/** Cached filter results. Larger values are indexes of rejections. */
const [unknown, fits] = [0, 1];

export class PodClass {
  readonly #needs: PodNeeds;
  readonly #cluster: ClusterCache;
  readonly #filters: readonly NodeFilter[];
  readonly #scores: readonly NodeScore[];
  readonly #read: ChangeReader;
  #verdicts = new Int32Array(0);
  #rejections: (Rejection | undefined)[] = [undefined, undefined];
  readonly #numbers = new Map<string, number>();
  /** How many nodes have each verdict. */
  #nodes: number[] = [0, 0];
  /** By slot: the weighted sum of the scores that need no normalization. */
  #fixed = new Float64Array(0);
  /** Whether every node has been evaluated once; `#changed` lists those that changed since. */
  #isComplete = false;
  #changed: number[] = [];
  /** What preemption found on nodes that have not changed since. */
  readonly victims = new Victims();

  constructor(needs: PodNeeds, cluster: ClusterCache, { filters, scores }: SchedulingProfile) {
    this.#needs = needs;
    this.#cluster = cluster;
    this.#filters = filters.flatMap((plugin) => ("ofNode" in plugin ? (plugin.ofNode(needs) ?? []) : []));
    this.#scores = scores.flatMap((plugin) => {
      const of = "ofNode" in plugin ? plugin.ofNode(needs) : undefined;
      return "ofNode" in plugin && of !== undefined ? [{ plugin, scale: plugin.scale, of, amounts: undefined }] : [];
    });
    this.#read = cluster.slots.reader();
  }

  catchUp(): void {
    if (this.#rejections.length > rejectionsKeptMax) this.#forget();
    const { end } = this.#cluster.slots;
    this.#verdicts = ensureLength(this.#verdicts, end);
    this.#fixed = ensureLength(this.#fixed, end);
    for (const score of this.#scores) if (score.amounts !== undefined) score.amounts = ensureLength(score.amounts, end);
    this.#read(this.#renew);
  }

  /**
   * Fills `into` with nodes that are feasible for the class and pass `others`, in name order from position `start`.
   * Returns how many were found and how many were evaluated.
   */
  gather(start: number, into: Int32Array, others: SlotFilter | undefined): { found: number; seen: number } {
    const { order, size } = this.#cluster.slots;
    const verdicts = this.#verdicts;
    let found = 0;
    let seen = 0;
    for (let at = start; seen < size && found < into.length; seen++) {
      const slot = order[at] as number;
      at = at + 1 === size ? 0 : at + 1;
      const verdict = verdicts[slot] as number;
      if ((verdict === unknown ? this.#evaluate(slot) : verdict) !== fits) continue;
      if (others === undefined || others(slot) === undefined) into[found++] = slot;
    }
    return { found, seen };
  }

  /** Why the node is rejected for the whole class, given its existing and nominated pods. */
  rejectionOf(slot: number): Rejection | undefined {
    const verdict = this.#verdicts[slot] as number;
    return this.#rejections[verdict === unknown ? this.#evaluate(slot) : verdict];
  }

  /** Runs the per-node filters on this node. */
  filter(node: NodeView): Rejection | undefined {
    for (const filter of this.#filters) {
      const rejection = filter(node);
      if (rejection !== undefined) return rejection;
    }
    return undefined;
  }

  /** Runs the per-node filters, counting nominated pods. `except` excludes the pod's own nomination. */
  ask(node: NodeState, except?: ObjectKey): Rejection | undefined {
    const rejection = this.filter(node);
    if (rejection !== undefined || this.#cluster.promises.size === 0) return rejection;
    const nominated = this.#cluster.promises.before({ key: except ?? "", priority: this.#needs.priority }, node.name);
    const beside = nominated.length === 0 ? undefined : this.filter(node.with(nominated));
    return beside === undefined ? undefined : { ...beside, isForOthers: true };
  }

  /** Whether the per-node filters reject every node. Only nodes that changed are evaluated. */
  get fitsNowhere(): boolean {
    if (!this.#isComplete || (this.#nodes[fits] as number) > 0) return false;
    for (const slot of this.#changed) if (this.#cluster.at(slot) !== undefined) this.rejectionOf(slot);
    this.#changed = [];
    return this.#nodes[fits] === 0;
  }

  /** Records that every node has been evaluated. */
  noteComplete(): void {
    this.#isComplete = true;
    this.#changed = [];
  }

  /** Number of evaluated nodes per rejection. */
  get rejected(): ReadonlyMap<Rejection, number> {
    const counts = new Map<Rejection, number>();
    for (const [verdict, rejection] of this.#rejections.entries()) {
      const count = this.#nodes[verdict] ?? 0;
      if (rejection !== undefined && count > 0) counts.set(rejection, count);
    }
    return counts;
  }

  /** For each node, the weighted sum of the per-node scores that need no normalization. */
  fixedScores(nodes: Int32Array): Float64Array {
    const fixed = this.#fixed;
    const scores = this.#cluster.room.take(nodes.length);
    for (let i = 0; i < nodes.length; i++) scores[i] = fixed[nodes[i] as number] as number;
    return scores;
  }

  /** One per-node plug-in's score for the node; undefined if it does not score this class. */
  scoreOf(name: string, slot: number): number | undefined {
    const node = this.#cluster.at(slot);
    const score = this.#scores.find(({ plugin, scale }) => plugin.name === name && scale === "as-is");
    return node === undefined ? undefined : score?.of(node);
  }

  /** A plug-in's scores, normalized over the candidates. */
  stretched(name: string, nodes: Int32Array): Float64Array | undefined {
    const score = this.#scores.find(({ plugin, scale }) => plugin.name === name && scale !== "as-is");
    if (score === undefined) return undefined;
    const { amounts, scale } = score;
    // No node has a penalty, so the plug-in is skipped.
    if (amounts === undefined && scale === "least") return undefined;
    const raw = this.#cluster.room.take(nodes.length);
    let any = 0;
    for (let i = 0; i < nodes.length && amounts !== undefined; i++) {
      const amount = amounts[nodes[i] as number] as number;
      raw[i] = amount;
      any |= amount;
    }
    return scale === "least" && any === 0 ? undefined : normalizeScores(raw, scale === "least");
  }

  readonly #renew = (slot: number): void => {
    const verdict = this.#verdicts[slot] as number;
    if (verdict !== unknown) {
      this.#nodes[verdict] = (this.#nodes[verdict] as number) - 1;
      this.#verdicts[slot] = unknown;
    }
    this.victims.forget(slot);
    if (!this.#isComplete) return;
    // With this many changes, evaluating all nodes is no more expensive.
    if (this.#changed.push(slot) > this.#cluster.nodeCount) this.#isComplete = false;
  };

  #evaluate(slot: number): number {
    const node = this.#cluster.at(slot);
    if (node === undefined) return unknown;
    const rejection = this.ask(node);
    const verdict = rejection === undefined ? fits : this.#numberOf(rejection);
    this.#verdicts[slot] = verdict;
    this.#nodes[verdict] = (this.#nodes[verdict] ?? 0) + 1;
    if (verdict === fits) this.assess(node);
    return verdict;
  }

  /** Computes and caches the node's scores. */
  assess(node: NodeState): void {
    const { slot } = node;
    let fixed = 0;
    for (const score of this.#scores) {
      const amount = score.of(node);
      if (score.scale === "as-is") fixed += amount * score.plugin.weight;
      else if (score.amounts !== undefined) score.amounts[slot] = amount;
      else if (amount !== 0) {
        score.amounts = new Int32Array(this.#verdicts.length);
        score.amounts[slot] = amount;
      }
    }
    this.#fixed[slot] = fixed;
  }

  #numberOf(rejection: Rejection): number {
    const text = JSON.stringify(rejection);
    let number = this.#numbers.get(text);
    if (number === undefined) {
      number = this.#rejections.push(rejection) - 1;
      this.#numbers.set(text, number);
    }
    return number;
  }

  #forget(): void {
    this.#verdicts.fill(unknown);
    this.#rejections = [undefined, undefined];
    this.#numbers.clear();
    this.#nodes = [0, 0];
    this.#isComplete = false;
  }
}
