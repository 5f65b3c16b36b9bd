// What people and controllers write in the generated month: rollouts, runs of CronJobs, and their Events. A story
// yields the seconds until its next step.
import { createPrng, type Prng } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import * as objects from "./objects.ts";
import { hex, type Meta, type PodState, type Template } from "./objects.ts";
import type { RevisionLog } from "./revision-log.ts";

export type Story<Result = void> = Generator<number, Result>;

export type Stage = {
  readonly log: RevisionLog;
  readonly prng: Prng;
  /** The current second, as objects have it. */
  now(): string;
  metaOf(namespace: string, name: string, owner?: Meta["owner"]): Meta;
  play(story: Story): void;
  /** Picks the node that runs an image. */
  schedule(image: string): string;
};

type Pod = Meta & PodState & { readonly template: Template };
type ReplicaSet = { readonly meta: Meta; readonly template: Template };

const controller = { actor: "system:kube-controller-manager", agent: "keelson-controller-manager/0.5.0" };
const eventTtlSeconds = 3_600;
const replicaSetsKept = 10;

const pathOf = (resource: string, { namespace, name }: Meta): string => `${resource}/${namespace}/${name}`;

export class Application {
  readonly meta: Meta;
  readonly pods: Pod[] = [];
  isRollingOut = false;
  readonly #stage: Stage;
  readonly #replicas: number;
  readonly #sets: ReplicaSet[] = [];
  readonly #slice: Meta;
  readonly #config: Meta;
  readonly #secret: Meta;
  readonly #settings: Record<string, string> = {};

  constructor(stage: Stage, namespace: string, name: string) {
    this.#stage = stage;
    this.#replicas = 2 + stage.prng.below(13);
    this.meta = stage.metaOf(namespace, name);
    this.#slice = stage.metaOf(namespace, `${name}-${hex(stage.prng, 5)}`);
    this.#config = stage.metaOf(namespace, name);
    this.#secret = stage.metaOf(namespace, name);
    for (let i = stage.prng.below(60); i >= 0; i--) this.#settings[`setting-${i}`] = hex(stage.prng, 40);
  }

  editConfig(): void {
    const { log, prng } = this.#stage;
    this.#settings[prng.pick(Object.keys(this.#settings))] = hex(prng, 40);
    const value = objects.objectOf("v1 ConfigMap", this.#config, "", `"data":${JSON.stringify(this.#settings)}`);
    log.write(pathOf("configmaps", this.#config), value, personOf(prng, "kubectl apply"));
  }

  rotateSecret(): void {
    const { log, prng } = this.#stage;
    const value = objects.objectOf(
      "v1 Secret",
      this.#secret,
      "",
      `"data":{"token":"${hex(prng, 256)}"},"type":"Opaque"`,
    );
    log.write(pathOf("secrets", this.#secret), value, personOf(prng, "kubectl apply"));
  }

  /** A new image, and a pod at a time. The first rollout creates the Deployment. */
  *rollOut(): Story {
    const { log, prng } = this.#stage;
    const { namespace, name } = this.meta;
    const template = objects.templateOf(name, `registry.example/${name}:${hex(prng, 12)}`, createPrng(name));
    const [former, old] = [this.#sets.at(-1), [...this.pods]];
    const owner = { ...this.meta, kind: "Deployment" };
    const set = { meta: this.#stage.metaOf(namespace, `${name}-${hex(prng, 9)}`, owner), template };
    this.#sets.push(set);
    this.isRollingOut = true;
    let parent = this.#writeDeployment(template, old.length, personOf(prng, "kubectl set image"));
    for (let count = 1; count <= this.#replicas; count++) {
      parent = this.#writeSet(set, [count, count - 1], { ...controller, parent, why: "the template has changed" });
      this.#stage.play(record(this.#stage, owner, "ScalingReplicaSet", `Scaled up ${set.meta.name} to ${count}`));
      const started = yield* startPod(this.#stage, { ...set.meta, kind: "ReplicaSet" }, template, parent);
      this.pods.push(started.pod);
      parent = this.#writeSet(set, [count, count], { ...controller, subresource: "status", parent: started.revision });
      const leaving = old.shift();
      if (leaving !== undefined && former !== undefined) {
        const scaled = this.#writeSet(former, [old.length, old.length], { ...controller, parent });
        this.pods.splice(this.pods.indexOf(leaving), 1);
        this.#stage.play(stopPod(this.#stage, leaving, scaled));
      }
      const slice = objects.endpointSliceOf(this.#slice, this.pods);
      log.write(pathOf("endpointslices", this.#slice), slice, { ...controller, parent: started.revision });
      parent = this.#writeDeployment(template, count, { ...controller, subresource: "status", parent });
    }
    for (const { meta } of this.#sets.splice(0, Math.max(0, this.#sets.length - replicaSetsKept)))
      log.write(pathOf("replicasets", meta), undefined, { ...controller, parent });
    this.isRollingOut = false;
  }

  #writeDeployment(template: Template, ready: number, cause: WriteCause): number {
    const state = { wanted: this.#replicas, ready, at: this.#stage.now() };
    const value = objects.workloadOf("apps/v1 Deployment", this.meta, template, state);
    return this.#stage.log.write(pathOf("deployments", this.meta), value, cause);
  }

  #writeSet({ meta, template }: ReplicaSet, [wanted, ready]: readonly [number, number], cause: WriteCause): number {
    const value = objects.workloadOf("apps/v1 ReplicaSet", meta, template, { wanted, ready, at: this.#stage.now() });
    return this.#stage.log.write(pathOf("replicasets", meta), value, cause);
  }
}

/** One run of a CronJob: its Job and pod, which are removed ten minutes after they end. */
export function* runJob(stage: Stage, namespace: string, name: string): Story {
  const { log, prng } = stage;
  const template = objects.templateOf(name, `registry.example/${name}:1`, createPrng(name));
  const meta = stage.metaOf(namespace, `${name}-${Math.floor(log.timeMs / 60_000)}`);
  const write = (ready: number, cause: WriteCause): number => {
    const value = objects.workloadOf("batch/v1 Job", meta, template, { wanted: 1, ready, at: stage.now() });
    return log.write(pathOf("jobs", meta), value, cause);
  };
  const job = { ...meta, kind: "Job" };
  const { pod, revision } = yield* startPod(stage, job, template, write(0, { ...controller, why: "it is due" }));
  write(0, { ...controller, subresource: "status", parent: revision });
  yield 5 + prng.below(120);
  const ended = writePod(stage, { ...pod, hasEnded: true }, kubeletOf(pod.node));
  const parent = write(1, { ...controller, subresource: "status", parent: ended });
  stage.play(record(stage, job, "Completed", "Job completed"));
  yield 600;
  log.write(pathOf("pods", pod), undefined, {
    ...controller,
    parent: log.write(pathOf("jobs", meta), undefined, { ...controller, parent }),
  });
}

function* startPod(
  stage: Stage,
  owner: NonNullable<Meta["owner"]>,
  template: Template,
  cause: number,
): Story<{ readonly pod: Pod; readonly revision: number }> {
  const { prng } = stage;
  const meta = stage.metaOf(owner.namespace, `${owner.name}-${hex(prng, 5)}`, owner);
  const [node, ip] = [stage.schedule(template.image), `10.244.${prng.below(100)}.${prng.below(250)}`];
  let pod: Pod = { ...meta, template, node, ip, containerId: hex(prng, 64), times: [] };
  const about = { ...meta, kind: "Pod" };
  let revision = writePod(stage, pod, { ...controller, parent: cause, why: "a replica is missing" });
  stage.play(record(stage, owner, "SuccessfulCreate", `Created pod: ${meta.name}`));
  const scheduler = { actor: "system:kube-scheduler", subresource: "binding", why: "it has the best score" };
  for (const [conditions, writer, reason] of [
    [1, scheduler, "Scheduled"],
    [2, kubeletOf(node), "Pulled"],
    [3, kubeletOf(node), "Created"],
    [5, kubeletOf(node), "Started"],
  ] as const) {
    yield 1 + prng.below(3);
    pod = { ...pod, times: Array.from({ length: conditions }, (_, i) => pod.times[i] ?? stage.now()) };
    revision = writePod(stage, pod, { ...writer, parent: revision });
    stage.play(record(stage, about, reason, `${reason} ${template.image} on ${node} in ${prng.below(9_000)}ms`));
  }
  return { pod, revision };
}

function* stopPod(stage: Stage, running: Pod, cause: number): Story {
  const pod = { ...running, deletedAt: stage.now() };
  const parent = writePod(stage, pod, { ...controller, parent: cause, why: "there is a replica too many" });
  stage.play(record(stage, { ...pod, kind: "Pod" }, "Killing", "Stopping container main"));
  yield 2 + stage.prng.below(10);
  writePod(stage, { ...pod, hasEnded: true }, { ...kubeletOf(pod.node), parent });
  stage.log.write(pathOf("pods", pod), undefined, { actor: kubeletOf(pod.node).actor });
}

function writePod({ log }: Stage, pod: Pod, cause: WriteCause): number {
  return log.write(pathOf("pods", pod), objects.podOf(pod, pod.template, pod), cause);
}

/** An Event, and its expiry. */
function* record(stage: Stage, about: NonNullable<Meta["owner"]>, reason: string, message: string): Story {
  const meta = stage.metaOf(about.namespace, `${about.name}.${hex(stage.prng, 16)}`);
  stage.log.write(pathOf("events", meta), objects.eventOf(meta, about, reason, message), controller);
  yield eventTtlSeconds;
  stage.log.write(pathOf("events", meta), undefined, {});
}

export function kubeletOf(node: string): WriteCause & { readonly actor: string } {
  return { actor: `system:node:${node}`, agent: "keelson-kubelet/0.5.0", subresource: "status" };
}

function personOf(prng: Prng, command: string): WriteCause {
  return { actor: `user-${prng.below(20)}`, agent: "kubectl/v1.34.0", command, session: objects.uuid(prng) };
}
