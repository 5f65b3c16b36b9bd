// The load: Services and Deployments, created on a fixed schedule however slowly the cluster answers. Every latency
// counts from when the request was due, so a stall counts for all the requests that it delays.
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiClient } from "../apiserver/client.ts";
import { repeat } from "../apiserver/repeat.ts";

/** When something was due, and when it was seen done, on the clock of `performance.now()`. */
export type Timing = { readonly dueMs: number; doneMs?: number };

type Write = { readonly method: "POST" | "PATCH"; readonly path: string; readonly body: object };

const namespaces = 50;
const podsPerDeployment = 15;
/** The servers' histograms leave out the time before a request is read. These writes show it, as a client sees it. */
const probesPerSecond = 10;
const configMaps = "/api/v1/namespaces/default/configmaps";
const retryMs = 100;

export class Generator {
  /** By the kind of write. */
  readonly writes = new Map<string, Timing[]>();
  /** Of every pod that has been due. */
  readonly pods: Timing[] = [];
  /** Writes that failed, and were sent again. */
  retries = 0;
  readonly #client: ApiClient;
  /** By Deployment, its pods that have not been seen running. */
  readonly #waiting = new Map<string, Timing[]>();
  readonly #runningUids = new Set<string>();
  #isStopped = false;

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** The pods that are due and not running. */
  get backlog(): number {
    let pods = 0;
    for (const waiting of this.#waiting.values()) pods += waiting.length;
    return pods;
  }

  /** Creates what the load needs, and starts to watch pods. */
  async prepare(): Promise<void> {
    const create = (path: string, name: string) => this.#client.ask("POST", path, { metadata: { name } });
    await repeat(namespaces, (index) => create("/api/v1/namespaces", `load-${index}`));
    await repeat(probesPerSecond, (index) => create(configMaps, `probe-${index}`));
    await this.#watch();
  }

  /** Resolves when the last write has been sent. `rate` is in pods per second. */
  async run(rate: number, span: Span): Promise<void> {
    await Promise.all([
      onSchedule(rate / podsPerDeployment, span, (index, dueMs) => this.#deploy(index, dueMs)),
      onSchedule(probesPerSecond, span, (index, dueMs) => {
        const path = `${configMaps}/probe-${index % probesPerSecond}`;
        void this.#write("PATCH configmaps", dueMs, {
          method: "PATCH",
          path,
          body: { data: { count: String(index) } },
        });
      }),
    ]);
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
  }

  #deploy(index: number, dueMs: number): void {
    const name = `web-${index}`;
    const namespace = `load-${index % namespaces}`;
    const pods = Array.from({ length: podsPerDeployment }, () => ({ dueMs }));
    this.pods.push(...pods);
    this.#waiting.set(name, pods);
    const create = (group: string, resource: string, spec: object): void => {
      const path = `${group}/namespaces/${namespace}/${resource}`;
      void this.#write(`POST ${resource}`, dueMs, { method: "POST", path, body: { metadata: { name }, spec } });
    };
    create("/api/v1", "services", { selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }] });
    create("/apis/apps/v1", "deployments", deploymentSpec(name));
  }

  async #write(kind: string, dueMs: number, { method, path, body }: Write): Promise<void> {
    const timing: Timing = { dueMs };
    const timings = this.writes.get(kind) ?? [];
    this.writes.set(kind, timings);
    timings.push(timing);
    for (let attempt = 0; !this.#isStopped; attempt++) {
      const { status } = await this.#client.ask(method, path, body).catch(() => ({ status: 0 }));
      const wasCreatedEarlier = method === "POST" && status === 409 && attempt > 0;
      if (status === 200 || status === 201 || wasCreatedEarlier) {
        timing.doneMs = performance.now();
        return;
      }
      this.retries++;
      await sleep(retryMs);
    }
  }

  /** The selector leaves one event for each pod. A watch that ends starts again, with all running pods. */
  async #watch(): Promise<void> {
    let unfinished = "";
    const onData = (piece: Buffer): void => {
      // Only ASCII fields are read, so a character that is split between pieces does no harm.
      const lines = (unfinished + piece.toString("latin1")).split("\n");
      unfinished = lines.pop() ?? "";
      for (const line of lines) this.#onEvent(line);
    };
    const onEnd = async (): Promise<void> => {
      await sleep(retryMs);
      // An attempt that fails also ends, which starts the next one.
      if (!this.#isStopped) await this.#watch().catch(() => undefined);
    };
    await this.#client.follow("/api/v1/pods?watch=1&fieldSelector=status.phase%3DRunning", onData, () => void onEnd());
  }

  #onEvent(line: string): void {
    const { type, object } = JSON.parse(line) as PodEvent;
    if (type !== "ADDED" || this.#runningUids.has(object.metadata.uid)) return;
    this.#runningUids.add(object.metadata.uid);
    const name = object.metadata.labels?.app ?? "";
    const waiting = this.#waiting.get(name) ?? [];
    const pod = waiting.pop();
    if (pod !== undefined) pod.doneMs = performance.now();
    if (waiting.length === 0) this.#waiting.delete(name);
  }
}

type PodEvent = {
  readonly type: string;
  readonly object: { readonly metadata: { readonly uid: string; readonly labels?: { readonly app?: string } } };
};

export type Span = { readonly fromMs: number; readonly untilMs: number };

/** Calls `act` at even intervals from the start of the span. A late call does not move the following ones. */
export async function onSchedule(
  perSecond: number,
  { fromMs, untilMs }: Span,
  act: (index: number, dueMs: number) => void,
): Promise<void> {
  for (let index = 0; index < ((untilMs - fromMs) * perSecond) / 1000; index++) {
    const dueMs = fromMs + (index * 1000) / perSecond;
    await sleepUntil(dueMs);
    act(index, dueMs);
  }
}

export function sleepUntil(dueMs: number): Promise<void> {
  return sleep(Math.max(0, Math.ceil(dueMs - performance.now())));
}

function deploymentSpec(app: string): object {
  const resources = { requests: { cpu: "10m", memory: "10Mi" } };
  const containers = [{ name: "web", image: "web:1", ports: [{ containerPort: 8080 }], resources }];
  return {
    replicas: podsPerDeployment,
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: { containers } },
  };
}
