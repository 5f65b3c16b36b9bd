// The scheduler in this process over an in-memory API, so that only the scheduler itself is measured. Events arrive in
// batches shortly after each write, as from a watch.
import {
  keyOf,
  resourceId,
  resources,
  type Change,
  type Node,
  type ObjectLike,
  type Pod,
  type ResourceType,
} from "@keelson/api";
import { createMetrics, createNodeClock } from "@keelson/adapters";
import { createPrng } from "@keelson/base";
import {
  createDecisionLog,
  type ApiClient,
  type Informer,
  type InformerOptions,
  type Informers,
  ObjectStore,
} from "@keelson/control";
import { createScope } from "@keelson/process";
import { defaultProfile, SchedulingQueue } from "@keelson/scheduling";
import { silentTelemetry } from "@keelson/sim";
import { ClusterFollower } from "../../../services/scheduler/src/cluster-follower.ts";
import { createSchedulerMetrics } from "../../../services/scheduler/src/metrics.ts";
import { SchedulingLoop } from "../../../services/scheduler/src/scheduling-loop.ts";
import { type Churn, makeNode, makePod, type Result, type Shape } from "./shapes.ts";

type Kind = { readonly store: ObjectStore<ObjectLike>; readonly handlers: ((change: Change<ObjectLike>) => void)[] };

/** `around` runs the measured part. */
export async function runInProcess(
  { nodes, placed, measured, churn, services = [], zones }: Shape,
  percentageOfNodesToScore: number,
  around: <T>(measured: () => Promise<T>) => Promise<T>,
): Promise<Result> {
  const clock = createNodeClock();
  const api = new InstantApi(clock.monoMs);
  const decisionsMs: number[] = [];
  const profile = { ...defaultProfile, percentageOfNodesToScore };
  const queue = new SchedulingQueue(new Map(profile.filters.map((plugin) => [plugin.name, plugin.helpedBy])));
  const telemetry = { ...silentTelemetry, metrics: createMetrics() };
  const metrics = createSchedulerMetrics(telemetry.metrics, queue);
  const { informers, client } = api;
  const follower = new ClusterFollower({
    informers,
    queue,
    clock,
    schedulerNames: ["default-scheduler"],
    wake: () => loop.wake(),
  });
  const loop: SchedulingLoop = new SchedulingLoop({
    binder: { client, clock, events: { record: () => undefined }, authority: undefined },
    clock,
    telemetry,
    informers,
    follower,
    queue,
    profiles: [profile],
    prng: createPrng("bench"),
    decisions: createDecisionLog(),
    metrics: {
      ...metrics,
      decided: (kind, tookMs) => {
        decisionsMs.push(tookMs);
        metrics.decided(kind, tookMs);
      },
    },
  });
  const nodeOf = (index: number): string => makeNode(index % nodes).metadata.name ?? "";
  const waiting = Array.from({ length: measured.count }, (_, i) => makePod(`measured-${i}`, measured.pod));
  // What the API says of them once they are bound: other objects, as they would come off the wire.
  for (const pod of waiting) api.fresh.set(keyOf(pod), structuredClone(pod));
  for (const service of services) api.put(resources.services, service);
  for (let i = 0; i < nodes; i++) api.put(resources.nodes, makeNode(i, zones));
  for (let i = 0; i < placed.count; i++) api.put(resources.pods, makePod(`placed-${i}`, placed.pod, nodeOf(i)));
  const failures: unknown[] = [];
  const scope = createScope("bench", { clock, onFailure: (_path, error) => failures.push(error) });
  const result = await around(async () => {
    const [startedMs, cpu] = [performance.now(), process.cpuUsage()];
    let bound = 0;
    const done = new Promise<void>((resolve) => {
      api.onBound = ({ metadata }) => {
        if (metadata.name?.startsWith("measured-") !== true) return;
        if (++bound === measured.count) resolve();
        if (churn !== undefined && bound % churn.everyPods === 0) disturb(api, churn, bound);
      };
    });
    scope.run("loop", () => loop.run(scope));
    for (const pod of waiting) api.put(resources.pods, pod);
    await done;
    const { user, system } = process.cpuUsage(cpu);
    const seconds = (performance.now() - startedMs) / 1_000;
    const p99Ms = decisionsMs.toSorted((a, b) => a - b)[Math.floor(decisionsMs.length * 0.99)] ?? 0;
    return { seconds, cpuSeconds: (user + system) / 1e6, p99Ms };
  });
  await scope.stop();
  if (failures.length > 0) throw failures[0];
  return result;
}

/** A pod that fits nowhere; where upstream replaces it, a node comes and goes with it. */
function disturb(api: InstantApi, { pod, everyPods, isReplaced }: Churn, count: number): void {
  const podOf = (turn: number): Pod => makePod(`stuck-${turn}`, pod);
  const nodeOf = (turn: number): Node => makeNode(1_000_000 + turn);
  api.put(resources.pods, podOf(count));
  if (!isReplaced) return;
  api.put(resources.nodes, nodeOf(count));
  api.remove(resources.pods, keyOf(podOf(count - everyPods)));
  api.remove(resources.nodes, keyOf(nodeOf(count - everyPods)));
}

class InstantApi {
  onBound: (pod: Pod) => void = () => undefined;
  readonly fresh = new Map<string, Pod>();
  readonly #kinds = new Map<string, Kind>();
  readonly #monoMs: () => number;
  #revision = 1;
  #due: (() => void)[] = [];

  constructor(monoMs: () => number) {
    this.#monoMs = monoMs;
  }

  put(type: ResourceType, object: ObjectLike): void {
    const { store, handlers } = this.#kind(type);
    const revision = ++this.#revision;
    const stored = { ...object, metadata: { ...object.metadata, resourceVersion: String(revision) } };
    const change = store.put(keyOf(stored), stored, { revision });
    for (const handler of handlers) handler(change);
  }

  remove(type: ResourceType, key: string): void {
    const { store, handlers } = this.#kind(type);
    const change = store.delete(key, { revision: ++this.#revision });
    if (change !== undefined) for (const handler of handlers) handler(change);
  }

  #kind(type: ResourceType): Kind {
    const id = resourceId(type);
    let kind = this.#kinds.get(id);
    if (kind === undefined) this.#kinds.set(id, (kind = { store: new ObjectStore(this.#monoMs), handlers: [] }));
    return kind;
  }

  /** Answers and events of one turn come together. */
  async #later(write: () => void): Promise<void> {
    await new Promise<void>((resolve) => {
      const due = (): void => {
        write();
        resolve();
      };
      if (this.#due.push(due) > 1) return;
      setImmediate(() => {
        const all = this.#due;
        this.#due = [];
        for (const one of all) one();
      });
    });
  }

  readonly client = {
    createSubresource: async (type: ResourceType, key: string, _subresource: string, body: unknown) => {
      const { target } = body as { readonly target: { readonly name: string } };
      await this.#later(() => {
        const { spec, ...rest } = this.fresh.get(key) as Pod;
        const bound = { ...rest, spec: { ...spec, nodeName: target.name } } as Pod;
        this.put(type, bound);
        this.onBound(bound);
      });
      return { ok: true, object: {} };
    },
    get: async (type: ResourceType, key: string) => ({ ok: true, object: this.#kind(type).store.get(key) }),
    patch: async (type: ResourceType, key: string, patch: { readonly status: object }) => {
      await this.#later(() => {
        const present = this.#kind(type).store.get(key) as Pod | undefined;
        if (present !== undefined)
          this.put(type, { ...present, status: { ...present.status, ...patch.status } } as Pod);
      });
      return { ok: true, object: {} };
    },
    delete: async (type: ResourceType, key: string) => {
      await this.#later(() => this.remove(type, key));
      return { ok: true, object: {} };
    },
  } as unknown as ApiClient;

  readonly informers = {
    of: (type: ResourceType, options: InformerOptions<ObjectLike> = {}): Partial<Informer<ObjectLike>> => {
      const { store, handlers } = this.#kind(type);
      for (const [name, values] of Object.entries(options.indexes ?? {})) store.addIndex(name, values);
      return {
        get: (key) => store.get(key),
        list: (namespace) => store.list(namespace),
        by: (index, value) => store.by(index, value),
        reached: async () => undefined,
        onChange: (handler) => {
          handlers.push(handler);
          return () => undefined;
        },
      };
    },
    revision: () => this.#revision,
  } as unknown as Informers;
}
