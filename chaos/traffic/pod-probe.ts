// Probes for the scheduler and the controllers: a new pod or ReplicaSet several times per second, and one at each
// fault. It measures the time until the pod is bound or the ReplicaSet has its pod, as seen on the store's own watch.
// In the end every probe must run.
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiCaller } from "./api-caller.ts";
import type { StoreWatcher } from "./store-watchers.ts";

export const probeNamespace = "probe";
const everyMs = 300;
/** Where objects are what is measured, there are only a few, to see that scheduler, controllers and nodes work. */
const besideObjectsMs = 800;
const callTimeoutMs = 2_000;
const probesMax = 300;

export type Probe = { readonly name: string; readonly createdMs: number };
/** From when a probe existed until it was acted on. */
export type Reaction = { readonly name: string; readonly createdMs: number; readonly doneMs: number };

type Watched = {
  readonly metadata?: { readonly name?: string; readonly ownerReferences?: readonly { readonly name: string }[] };
  readonly spec?: { readonly nodeName?: string };
  readonly status?: { readonly phase?: string };
};

export class PodProbe {
  readonly probes: Probe[] = [];
  readonly #api: ApiCaller;
  readonly #watcher: StoreWatcher;
  readonly #kind: "bindings" | "replica sets";
  readonly #everyMs: number;
  readonly #ran = new Set<string>();
  readonly #done = new Map<string, number>();
  readonly #running: Promise<void>[] = [];
  #looked = 0;
  #made = 0;
  #server = 0;
  #stopped = false;

  constructor(api: ApiCaller, watcher: StoreWatcher, kind: "bindings" | "replica sets" | "objects") {
    this.#api = api;
    this.#watcher = watcher;
    this.#kind = kind === "bindings" ? kind : "replica sets";
    this.#everyMs = kind === "objects" ? besideObjectsMs : everyMs;
  }

  /** Names of the ReplicaSets that were made. */
  get replicaSets(): readonly string[] {
    return this.#kind === "bindings" ? [] : this.probes.map(({ name }) => name);
  }

  async start(): Promise<void> {
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: probeNamespace } };
    await this.#api.call(0, { method: "POST", path: "/api/v1/namespaces", body: namespace, timeoutMs: 10_000 });
    this.#running.push(this.#work());
  }

  /** One more, at this moment. */
  add(): void {
    this.#running.push(this.#create());
  }

  /** Ends the supply and waits until every probe has run; returns the names of those that have not. */
  async stop(limitMs: number): Promise<string[]> {
    this.#stopped = true;
    await Promise.all(this.#running);
    const deadline = performance.now() + limitMs;
    const open = (): string[] => {
      this.#look();
      return this.probes.filter(({ name }) => !this.#ran.has(name)).map(({ name }) => name);
    };
    while (open().length > 0 && performance.now() < deadline) await sleep(50);
    return open();
  }

  reactions(): Reaction[] {
    this.#look();
    return this.probes.flatMap(({ name, createdMs }) => {
      const doneMs = this.#done.get(name);
      return doneMs === undefined ? [] : [{ name, createdMs, doneMs }];
    });
  }

  async #work(): Promise<void> {
    while (!this.#stopped && this.#made < probesMax) {
      await this.#create();
      await sleep(this.#everyMs);
    }
  }

  async #create(): Promise<void> {
    const name = `p-${this.#made++}`;
    const server = this.#server;
    try {
      const answer = await this.#api.call(server, {
        method: "POST",
        ...this.#object(name),
        timeoutMs: callTimeoutMs,
      });
      if (answer.status === 201) this.probes.push({ name, createdMs: performance.now() });
      else this.#server = server + 1;
    } catch {
      this.#server = server + 1; // no answer: whether it exists is unknown, so it is no probe
    }
  }

  #object(name: string): { readonly path: string; readonly body: unknown } {
    const spec = { containers: [{ name: "main", image: "pause" }] };
    if (this.#kind === "bindings") {
      return {
        path: `/api/v1/namespaces/${probeNamespace}/pods`,
        body: { apiVersion: "v1", kind: "Pod", metadata: { name }, spec },
      };
    }
    const labels = { probe: name };
    const body = {
      apiVersion: "apps/v1",
      kind: "ReplicaSet",
      metadata: { name },
      spec: { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    };
    return { path: `/apis/apps/v1/namespaces/${probeNamespace}/replicasets`, body };
  }

  /** Takes in what the watcher has recorded since the last look. */
  #look(): void {
    const { batches } = this.#watcher.history;
    for (; this.#looked < batches.length; this.#looked++) {
      const batch = batches[this.#looked];
      for (const { type, key, value } of batch?.events ?? []) {
        if (type !== "put" || !key.startsWith(`/registry/pods/${probeNamespace}/`)) continue;
        const pod = JSON.parse(value) as Watched;
        const name = this.#kind === "bindings" ? pod.metadata?.name : pod.metadata?.ownerReferences?.[0]?.name;
        const acted = this.#kind === "bindings" ? (pod.spec?.nodeName ?? "") !== "" : name !== undefined;
        if (name === undefined) continue;
        if (acted && !this.#done.has(name)) this.#done.set(name, batch?.atMs ?? 0);
        if (pod.status?.phase === "Running") this.#ran.add(name);
      }
    }
  }
}
