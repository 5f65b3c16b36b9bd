// The API server of one run, with its store and log store in memory, on a virtual clock. It counts the reads that
// requests make of the history and the logs, and keeps what an administrator knows: the ground truth.
import { setImmediate } from "node:timers/promises";
import { createPrng, type Prng, utf8 } from "@keelson/base";
import { History, type HistorySource } from "@keelson/history";
import { MemoryLogStore } from "@keelson/logs";
import type { HttpClient } from "@keelson/ports";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import type { ApiServer } from "../../../../services/apiserver/src/server.ts";
import {
  createTestServer,
  startExchange,
  type TestExchange,
  type TestRequest,
  type TestServer,
} from "../../../../services/apiserver/src/testing/test-server.ts";
import { Markers } from "./markers.ts";

export type Caller = NonNullable<TestRequest["user"]>;

/** Something that a pod left outside of the store: a log line, or a sample of its usage. */
export type Trace = {
  readonly namespace: string;
  /** A revision at which the pod existed. */
  readonly revision: number;
  readonly pod: string;
  readonly node: string;
  readonly atMs: number;
  readonly line: string;
};

export class World {
  readonly prng: Prng;
  readonly markers = new Markers();
  readonly clock: VirtualClock = createVirtualClock(() => setImmediate());
  readonly logStore = new MemoryLogStore("logs");
  readonly traces: Trace[] = [];
  readonly counts = new Map<string, number>();
  /** The users who have created a tag. Every caller may list the tags, with their authors. */
  readonly tagAuthors: string[] = [];
  compacted = 0;
  /** Up to this revision, only the archive has the history. */
  archived = 0;
  /** Somebody has erased an object's past, and perhaps its logs. */
  hasErased = false;
  #api: TestServer | undefined;

  static async start(seed: number): Promise<World> {
    const world = new World(seed);
    const { clock, logStore } = world;
    const flags = ["--disable-admission-plugins=ServiceAccount"];
    const entropy = world.prng.fork("entropy");
    const parts = {
      logStores: () => [logStore],
      askSupervisor: async () => ({ problems: [], suspected: [], unknown: [], sinceMs: 0, incidents: [] }),
      entropy: { bytes: (length: number) => Uint8Array.from({ length }, () => entropy.below(256)) },
    };
    world.#api = await createTestServer({ ...clock, soon: queueMicrotask }, flags, kubeletsOf(world), {}, parts);
    return world;
  }

  private constructor(seed: number) {
    this.prng = createPrng(seed);
  }

  get api(): TestServer {
    if (this.#api === undefined) throw new Error("the API server has not started");
    return this.#api;
  }

  get revision(): number {
    return this.api.server.cache.revision;
  }

  count(dimension: string, amount = 1): void {
    this.counts.set(dimension, (this.counts.get(dimension) ?? 0) + amount);
  }

  /** The same server with another history. */
  serverWith(source: HistorySource): ApiServer {
    return { ...this.api.server, history: new History(source) };
  }

  /** The same server, on which every caller has the whole past of what they may read now. */
  withWholePast(server: ApiServer): ApiServer {
    const { authorizer } = server;
    const ask: typeof authorizer.ask = async (asked) =>
      asked.resource === "past" ? { allowed: true, reason: "" } : authorizer.ask(asked);
    return { ...server, authorizer: { ...authorizer, ask } };
  }

  /** Resolves when the response is complete or, for a stream, when it has nothing more to say for now. */
  async send(request: TestRequest, server = this.api.server): Promise<TestExchange> {
    return settled(startExchange(server, request));
  }
}

/** Nothing in the server waits for the host, so one turn of its event loop lets a request get as far as it can. */
export async function settled(exchange: TestExchange): Promise<TestExchange> {
  await Promise.race([exchange.handled, setImmediate()]);
  return exchange;
}

/** Every kubelet answers with the usage of all pods that ever ran in the namespace. */
function kubeletsOf(world: World): HttpClient {
  const documentOf = (target: string): object => {
    const traces = world.traces.filter(({ namespace }) => target === `/stats/recent?namespace=${namespace}`);
    const containers = traces.map(({ pod, atMs }) => ({ pod, container: "app", points: [[atMs, 0.5, 1_000]] }));
    return { node: [[world.clock.wallMs() - 10_000, 1, 2_000]], containers };
  };
  return {
    origin: () => ({
      request: async ({ target }) => {
        const body = (async function* () {
          yield utf8(JSON.stringify(documentOf(target)));
        })();
        const isKnown = !target.startsWith("/containerLogs/");
        return { status: isKnown ? 200 : 404, headers: {}, body, cancel: () => undefined };
      },
      upgrade: () => Promise.reject(new Error("these kubelets run no commands")),
      close: () => undefined,
    }),
  };
}
