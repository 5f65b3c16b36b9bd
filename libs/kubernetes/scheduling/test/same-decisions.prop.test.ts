// Tests on random cluster histories that the incremental scheduler makes the same decisions, and picks the same
// preemption victims, as the reference implementation.
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from "@keelson/api";
import { createPrng, type Prng } from "@keelson/base";
import { expect, test } from "vitest";
import { ClusterCache } from "../src/cluster/cluster-cache.ts";
import { podInfo, type PodInfo } from "../src/cluster/pod-info.ts";
import { noVolumes } from "../src/cluster/volume-view.ts";
import { planPreemption } from "../src/preemption.ts";
import { defaultProfile } from "../src/profile.ts";
import { type Decision, schedulePod } from "../src/schedule.ts";
import { referenceDecision, type ReferenceDecision } from "./reference-scheduler.ts";
import { referencePreemption } from "./reference-preemption.ts";
import { randomNode, randomPod } from "./random-cluster.ts";

const seen = { placed: 0, refused: 0, evicted: 0, hopeless: 0, promised: 0, sampled: 0 };

/** One cluster and what happens in it. */
class History {
  readonly #prng: Prng;
  readonly #teams = new Map([
    ["a", "team-0"],
    ["b", "team-1"],
  ]);
  readonly cache: ClusterCache;
  readonly #nodes = new Map<string, Node>();
  readonly #pods = new Map<string, Pod>();
  readonly #waiting: PodInfo[] = [];
  #made = 0;
  /** The results of the scheduler and of the reference implementation in the last step. */
  answers: { readonly given: unknown; readonly plain: unknown }[] = [];

  constructor(seed: number) {
    this.#prng = createPrng(`history ${seed}`);
    const annotations = { "pv.kubernetes.io/bind-completed": "yes" };
    const alone = { metadata: { annotations }, spec: { accessModes: ["ReadWriteOncePod"], volumeName: "v" } };
    this.cache = new ClusterCache({
      namespaceLabels: (namespace) => ({ team: this.#teams.get(namespace) ?? "" }),
      serviceSelectors: (_, labels) => (labels["app"] === "app-0" ? [{ app: "app-0" }] : []),
      volumes: {
        ...noVolumes,
        claim: () => alone as unknown as PersistentVolumeClaim,
        volume: () => ({ spec: {} }) as PersistentVolume,
      },
    });
    const size = seed === 1 ? 104 : 4 + this.#prng.below(12);
    for (let i = 0; i < size; i++) this.#setNode(`node-${i}`);
  }

  step(): void {
    this.answers = [];
    const prng = this.#prng;
    const dice = prng.below(100);
    if (dice < 60 || this.#nodes.size < 3) return this.#scheduleOne();
    if (dice < 70) return this.#remove();
    if (dice < 78) return this.#setNode(prng.pick([...this.#nodes.keys()]));
    if (dice < 82) return this.#setNode(`node-${1_000 + this.#made++}`);
    if (dice < 86) {
      const name = prng.pick([...this.#nodes.keys()]);
      this.#nodes.delete(name);
      return this.cache.removeNode(name);
    }
    if (dice < 90) {
      this.#teams.set(prng.pick(["a", "b"]), `team-${prng.below(2)}`);
      return this.cache.noteNamespaces();
    }
    this.#change();
  }

  #setNode(name: string): void {
    const node = randomNode(this.#prng, name);
    this.#nodes.set(name, node);
    this.cache.setNode(node);
  }

  #scheduleOne(): void {
    const { cache } = this;
    const [prng, seed] = [this.#prng, `decision ${this.#made}`];
    const again = this.#waiting.length > 0 && prng.chance(0.3);
    const info = again
      ? (this.#waiting.splice(prng.below(this.#waiting.length), 1)[0] as PodInfo)
      : podInfo(randomPod(prng, `pod-${this.#made++}`, [...this.#nodes.keys()]));
    const plain = referenceDecision(cache, info, defaultProfile, createPrng(seed));
    const decision = schedulePod({ view: cache, pod: info, profile: defaultProfile, prng: createPrng(seed) });
    this.answers.push({ given: told(decision, cache), plain });
    if (decision.kind === "unschedulable") return this.#preempt(info, decision);
    seen.placed++;
    if (cache.nodeCount > 100) seen.sampled++;
    if (cache.promises.withdraw(info.key) !== undefined) seen.promised++;
    cache.assume(info, decision.node);
    this.#pods.set(info.key, { ...info.pod, spec: { containers: [], ...info.pod.spec, nodeName: decision.node } });
    if (prng.chance(0.5)) cache.setPod(this.#pods.get(info.key) as Pod);
  }

  #preempt(pod: PodInfo, { rejections }: Decision & { readonly kind: "unschedulable" }): void {
    seen.refused++;
    const { cache } = this;
    const input = { view: cache, pod, rejections, profile: defaultProfile, budgets: [] };
    const plan = planPreemption(input);
    const victims = plan.kind === "none" ? undefined : plan.victims.map(({ key }) => key);
    const node = plan.kind === "none" ? undefined : plan.node;
    this.answers.push({ given: { node, victims }, plain: referencePreemption(input) });
    if (plan.kind === "none") return void seen.hopeless++;
    seen.evicted++;
    cache.promises.promise(pod, plan.node);
    this.#waiting.push(pod);
    for (const { key } of plan.victims) if (this.#prng.chance(0.7)) this.#removePod(key);
  }

  #remove(): void {
    if (this.#pods.size > 0) this.#removePod(this.#prng.pick([...this.#pods.keys()]));
  }

  #removePod(key: string): void {
    this.#pods.delete(key);
    this.cache.removePod(key);
  }

  /** Changes a running pod's labels, or marks it as terminating. */
  #change(): void {
    if (this.#pods.size === 0) return;
    const pod = this.#pods.get(this.#prng.pick([...this.#pods.keys()])) as Pod;
    const metadata = this.#prng.chance(0.5)
      ? { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" }
      : { ...pod.metadata, labels: { ...pod.metadata.labels, app: `app-${this.#prng.below(3)}` } };
    this.#pods.set(`${metadata.namespace}/${metadata.name}`, { ...pod, metadata });
    this.cache.setPod({ ...pod, metadata });
  }
}

function told(decision: Decision, cache: ClusterCache): ReferenceDecision {
  if (decision.kind === "placed") {
    const { kind, node, scores, feasible } = decision;
    return { kind, node, scores, feasible };
  }
  const reasons = cache.nodes.map(({ name }) => [name, decision.rejections.get(name)?.reasons.join(", ") ?? ""]);
  return { kind: "unschedulable", reasons: Object.fromEntries(reasons) };
}

test("what is remembered never changes a decision", () => {
  // 71: a pod that names its node fails both an anti-affinity rule and the room kept for a nominated pod.
  for (const seed of [...Array.from({ length: 20 }, (_, i) => i + 1), 71]) {
    const history = new History(seed);
    for (let i = 0; i < (seed === 1 ? 30 : 80); i++) {
      history.step();
      for (const { given, plain } of history.answers) expect(given).toEqual(plain);
    }
  }
  for (const [what, count] of Object.entries(seen))
    expect(count, `histories in which pods were ${what}`).toBeGreaterThan(5);
});
