// Generates the history of a cluster of 100 nodes, second by second. Every revision is made whole, except for the
// renewals of Leases that a store would have thinned by now: those only use up their revision and version.
import type { ArchivedRevision } from "@keelson/archive";
import { createPrng } from "@keelson/base";
import { hex, leaseOf, type Meta, nodeOf, objectOf, uuid } from "./objects.ts";
import { RevisionLog } from "./revision-log.ts";
import { Application, kubeletOf, runJob, type Stage, type Story } from "./workloads.ts";

export const daySeconds = 86_400;

const shape = {
  nodes: 100,
  namespaces: 30,
  deployments: 300,
  imagesPerNode: 20,
  nodeLeaseSeconds: 10,
  leaderLeaseSeconds: 2,
  nodeStatusSeconds: 300,
  rolloutsPerDay: 100,
  configEditsPerDay: 50,
  secretRotationsPerDay: 10,
  /** The period of each CronJob. */
  cronSeconds: [...Array<number>(20).fill(3_600), ...Array<number>(5).fill(900)],
} as const;

/** As the archive thins: it keeps every 256th version, and a key's first and last in each day's segment. */
const renewalsPerKept = 256;

type Lease = { readonly meta: Meta; readonly actor: string; readonly seconds: number } & Renewal;
type Renewal = { version: number; modRevision: number; timeMs: number };
type Node = { readonly meta: Meta; readonly images: Map<string, string> };

export class Month implements Stage {
  readonly prng = createPrng("month");
  readonly log = new RevisionLog(this.prng);
  readonly applications: Application[] = [];
  readonly #nodes: Node[] = [];
  readonly #leases: Lease[] = [];
  readonly #due = new Map<number, Story[]>();
  readonly #startMs: number;
  #second = 0;
  #now = "";

  constructor(startMs: number) {
    this.#startMs = this.log.timeMs = startMs;
    this.play(this.#createCluster());
  }

  /** The revisions up to this second since the start, a minute at a time. */
  *until(end: number, { isThinned }: { readonly isThinned: boolean }): Iterable<readonly ArchivedRevision[]> {
    for (; this.#second < end; this.#second++) {
      this.log.timeMs = this.#startMs + this.#second * 1_000 + this.prng.below(1_000);
      this.#now = "";
      for (const [index, lease] of this.#leases.entries())
        if ((this.#second + index) % lease.seconds === 0) this.#renew(lease, isThinned);
      for (const story of this.#due.get(this.#second) ?? []) this.play(story);
      this.#due.delete(this.#second);
      if (this.#second % 60 === 0) yield this.log.take();
    }
    yield this.log.take();
  }

  now(): string {
    return (this.#now ||= `${new Date(this.log.timeMs).toISOString().slice(0, 19)}Z`);
  }

  metaOf(namespace: string, name: string, owner?: Meta["owner"]): Meta {
    return { namespace, name, uid: uuid(this.prng), createdAt: this.now(), ...(owner && { owner }) };
  }

  play(story: Story): void {
    const { done, value: seconds } = story.next();
    if (done === true) return;
    const at = this.#second + seconds;
    const due = this.#due.get(at) ?? [];
    due.push(story);
    this.#due.set(at, due);
  }

  schedule(image: string): string {
    const { meta, images } = this.prng.pick(this.#nodes);
    const digest = `${image.split(":")[0]}@sha256:${hex(createPrng(image), 64)}`;
    images.set(image, `{"names":["${digest}","${image}"],"sizeBytes":${image.length * 3_141_593}}`);
    if (images.size > shape.imagesPerNode) images.delete(images.keys().next().value ?? "");
    return meta.name;
  }

  *#createCluster(): Story {
    const { prng } = this;
    const teams = Array.from({ length: shape.namespaces }, (_, i) => `team-${i}`);
    for (const name of ["kube-system", "kube-node-lease", ...teams]) {
      const namespace = objectOf("v1 Namespace", this.metaOf("", name), "", `"status":{"phase":"Active"}`);
      this.log.write(`namespaces/${name}`, namespace, { actor: "admin" });
    }
    for (const name of ["kube-scheduler", "kube-controller-manager"])
      this.#addLease(this.metaOf("kube-system", name), `system:${name}`, shape.leaderLeaseSeconds);
    for (let i = 0; i < shape.nodes; i++) {
      this.#addNode(`node-${i}`);
      yield shape.nodeStatusSeconds / shape.nodes;
    }
    for (let i = 0; i < shape.deployments; i++) {
      const application = new Application(this, prng.pick(teams), `app-${i}`);
      this.applications.push(application);
      application.editConfig();
      application.rotateSecret();
      this.play(application.rollOut());
      yield 1;
    }
    const any = (): Application => prng.pick(this.applications);
    const idle = (): Application => prng.pick(this.applications.filter(({ isRollingOut }) => !isRollingOut));
    const perDay = (count: number) => () => 1 + prng.below((2 * daySeconds) / count);
    this.play(repeat(perDay(shape.rolloutsPerDay), () => this.play(idle().rollOut())));
    this.play(repeat(perDay(shape.configEditsPerDay), () => any().editConfig()));
    this.play(repeat(perDay(shape.secretRotationsPerDay), () => any().rotateSecret()));
    for (const [i, seconds] of shape.cronSeconds.entries()) {
      const run = (): void => this.play(runJob(this, `team-${i}`, `report-${i}`));
      this.play(repeat(() => seconds, run));
      yield 7;
    }
  }

  #addNode(name: string): void {
    const node = { meta: this.metaOf("", name), images: new Map<string, string>() };
    const report = (): void =>
      void this.log.write(`minions/${name}`, nodeOf(node.meta, [...node.images.values()], this.now()), kubeletOf(name));
    this.#nodes.push(node);
    this.#addLease(this.metaOf("kube-node-lease", name), kubeletOf(name).actor, shape.nodeLeaseSeconds);
    report();
    this.play(repeat(() => shape.nodeStatusSeconds, report));
  }

  #addLease(meta: Meta, actor: string, seconds: number): void {
    const lease = { meta, actor, seconds, version: 0, modRevision: 0, timeMs: 0 };
    this.#leases.push(lease);
    this.#renew(lease, false);
  }

  #renew(lease: Lease, isThinned: boolean): void {
    const { log } = this;
    const isAtEdge = (this.#second + lease.seconds) % daySeconds < 2 * lease.seconds;
    if (isThinned && !isAtEdge && (lease.version + 1) % renewalsPerKept !== 0) lease.modRevision = log.skip();
    else {
      const path = `leases/${lease.meta.namespace}/${lease.meta.name}`;
      const isBehind = lease.version > (log.live.get(path)?.version ?? 0);
      if (isBehind) log.supply(path, leaseOf(lease.meta, lease.timeMs), lease);
      const cause = { actor: lease.actor, agent: "keelson-kubelet/0.5.0" };
      lease.modRevision = log.write(path, leaseOf(lease.meta, log.timeMs), cause);
    }
    lease.version++;
    lease.timeMs = log.timeMs;
  }
}

function* repeat(seconds: () => number, act: () => void): Story {
  for (;;) {
    yield seconds();
    act();
  }
}
