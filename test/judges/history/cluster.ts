// A small cluster in one process and in virtual time, for the judges of the history: the real API server over a store in
// memory, the controller manager, the scheduler, and kubelets with simulated runtimes. A seed determines everything.
import type { JsonObject } from "@keelson/api";
import { type Prng, text, toHex } from "@keelson/base";
import type { HttpHandler, HttpHeaders, HttpRequest, RpcRegistration } from "@keelson/ports";
import type { Service } from "@keelson/process";
import { type HollowOptions, HollowRuntime, NodeServer } from "@keelson/service-hollow";
import { createSimHttpServer, createSimRpcServer, SimNetwork } from "@keelson/sim";
import { runCrdController } from "../../../services/apiserver/src/extensions/definitions.ts";
import { createHandler } from "../../../services/apiserver/src/filters/handler.ts";
import { runQuotaController } from "../../../services/apiserver/src/quota/run-controller.ts";
import { createTestServer, type TestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { ClusterContext } from "../../sim/cluster/cluster-context.ts";
import { Host, type Life } from "../../sim/cluster/host.ts";
import { apiserverPort, tokens } from "../../sim/cluster/identities.ts";
import { type ClusterOptions, generateClusterOptions } from "../../sim/cluster/options.ts";
import { bootKubelet, bootManager, bootScheduler, type Wiring } from "../../sim/cluster/services.ts";
import { pass, runWorld } from "../../sim/run-world.ts";

export type ClusterSetup = {
  readonly seed: string;
  /** They are named `n1`, `n2` and so on, and have 8 CPUs and 16 GiB each. */
  readonly nodes: number;
  /** By default a container does what `services/hollow` makes of its command. */
  readonly runtimeOf?: (options: HollowOptions, cluster: Cluster) => HollowRuntime;
  /** Replaces calls of the runtime's CRI services. */
  readonly criOf?: (runtime: HollowRuntime) => readonly RpcRegistration[];
  /** Answers the API server's calls of webhooks. */
  readonly webhooks?: (cluster: Cluster) => Parameters<typeof createTestServer>[2];
};

export type UserRequest = {
  /** Every user may do everything. By default `admin`. */
  readonly user?: string;
  readonly method?: string;
  readonly path: string;
  readonly body?: unknown;
  readonly headers?: HttpHeaders;
};

export type Cluster = {
  readonly api: TestServer;
  /** The script's own randomness. */
  readonly prng: Prng;
  send(request: UserRequest): Promise<{ readonly code: number; readonly body: JsonObject }>;
  sleep(ms: number): Promise<void>;
  wallMs(): number;
  /** Waits until nothing but Leases and Events was written for `quietMs`. False if that takes longer than `limitMs`. */
  settle(quietMs?: number, limitMs?: number): Promise<boolean>;
  /** The node and its containers stop without notice. */
  powerOff(node: string): void;
};

const scriptMaxMs = 3_600_000;
const requestBytesMax = 1 << 20;
const apiHost = "api";

/** Long leases, so that an idle cluster costs little. */
const clusterOptions: ClusterOptions = {
  ...generateClusterOptions(1),
  fedByLog: false,
  leaseMs: 120_000,
  renewMs: 100_000,
  retryMs: 40_000,
  nodeLeaseSeconds: 80,
  nodeGraceMs: 50_000,
};

/** Runs `script` against a new cluster whose nodes are ready. Throws if the script or a component fails. */
export async function withCluster<T>(setup: ClusterSetup, script: (cluster: Cluster) => Promise<T>): Promise<T> {
  const results: T[] = [];
  const { violations } = await runWorld({
    seed: setup.seed,
    options: clusterOptions,
    contextOf: (parts) => new ClusterContext(clusterOptions, { ...parts, tell: () => undefined }, {}),
    live: (context) => {
      const calm = { delayMs: 0.5, spikeShare: 0, spikeMs: 0, lossShare: 0, duplicateShare: 0, reorderShare: 0 };
      const network = new SimNetwork(context.scheduler, context.prng.fork("network"), { ...calm, keepaliveMs: 30_000 });
      const run = async (life: Life): Promise<void> => {
        const cluster = await startCluster(context, life, setup);
        results.push(await script(cluster));
      };
      new Host({ context, network }, apiHost, 1, (life) => serviceOf(() => run(life))).start();
      return pass(context, scriptMaxMs, () => results.length > 0);
    },
  });
  if (results.length === 0) throw new Error(violations[0] ?? "the script did not end");
  return results[0] as T;
}

async function startCluster(context: ClusterContext, life: Life, setup: ClusterSetup): Promise<Cluster> {
  const { process, network, scope } = life;
  const machines = new Map<string, readonly Host[]>();
  const cluster: Cluster = {
    get api() {
      return api;
    },
    prng: context.prng.fork("script"),
    send: (request) => send(api, request),
    sleep: (ms) => scope.sleep(ms),
    wallMs: () => process.clock.wallMs(),
    settle: (quietMs = 2_000, limitMs = 120_000) => settle(cluster, quietMs, limitMs),
    powerOff: (node) => machines.get(node)?.forEach((host) => host.powerLoss()),
  };
  const parts = { entropy: process.entropy, scope };
  const api: TestServer = await createTestServer(process.clock, [], setup.webhooks?.(cluster), {}, parts);
  scope.run("definitions", (own) => runCrdController(api.server, own));
  scope.run("quotas", (own) => runQuotaController(api.server, own));
  await createSimHttpServer({ network, process }).listen(
    { address: `${apiHost}:${apiserverPort}`, tls: undefined },
    withTokens(createHandler(api.server, { record: () => undefined })),
  );
  const wiring: Wiring = {
    options: clusterOptions,
    addresses: { stores: [], apiservers: [apiHost] },
    openEventBus: () => {
      throw new Error("this cluster has no event log");
    },
    onRequest: () => undefined,
  };
  const start = (name: string, number: number, boot: (life: Life) => Service): Host => {
    const host = new Host({ context, network }, name, number, boot);
    host.start();
    return host;
  };
  start("scheduler", 2, (own) => bootScheduler(wiring, own));
  start("manager", 3, (own) => bootManager(wiring, own));
  for (let number = 1; number <= setup.nodes; number++) {
    const [name, runtime] = [`n${number}`, `n${number}-runtime`];
    machines.set(name, [
      start(runtime, 10 + number, (own) => serviceOf(() => serveRuntime(own, number, { cluster, setup }))),
      start(name, 20 + number, (own) => bootKubelet(wiring, own, `${runtime}:1`)),
    ]);
  }
  await cluster.settle();
  return cluster;
}

function serviceOf(start: () => Promise<void>): Service {
  return { start, stop: () => Promise.resolve() };
}

async function serveRuntime(
  { process, network, scope, telemetry }: Life,
  number: number,
  { cluster, setup }: { readonly cluster: Cluster; readonly setup: ClusterSetup },
): Promise<void> {
  const options = { podCidr: `10.244.${number}.0/24`, stopDelayMs: 50, newId: () => toHex(process.entropy.bytes(16)) };
  const runtime = setup.runtimeOf?.(options, cluster) ?? new HollowRuntime(options);
  const delays = { pullDelayMs: 30, sandboxDelayMs: 20, startDelayMs: 10 };
  const server = new NodeServer({ runtime, clock: process.clock, scope, logger: telemetry.logger, ...delays });
  const calls = [...server.registrations(), ...(setup.criOf?.(runtime) ?? [])];
  await createSimRpcServer({ network, process }).listen(
    { address: `${process.host}:1`, tls: undefined, maxRequestBytes: 1 << 20 },
    [...new Map(calls.map((call) => [call.method.path, call])).values()],
  );
}

/**
 * The test server knows users by their certificates, and simulated components send tokens. Events of the type Normal are
 * acknowledged and dropped: they are half of all writes, and no judge reads them.
 */
function withTokens(handler: HttpHandler): HttpHandler {
  const users = tokens();
  return async (request, response) => {
    const { authorization = "", ...headers } = request.headers;
    const user = users.get(authorization.replace("Bearer ", ""));
    const clientCertificate = user && { commonName: user.name, organizations: user.groups };
    const { method, path, query, remoteAddress } = request;
    const bytes = method === "GET" ? new Uint8Array() : await request.body(requestBytesMax);
    if (path.endsWith("/events") && text(bytes).includes('"type":"Normal"')) {
      response.head(201, { "content-type": "application/json" });
      return response.end(bytes);
    }
    const body: Pick<HttpRequest, "body" | "pieces"> = {
      body: async () => bytes,
      async *pieces() {
        yield bytes;
      },
    };
    return handler({ method, path, query, remoteAddress, headers, clientCertificate, ...body }, response);
  };
}

async function send(
  api: TestServer,
  { user = "admin", headers, ...request }: UserRequest,
): ReturnType<Cluster["send"]> {
  const answer = await api.send({
    ...request,
    user: { commonName: user, organizations: ["system:masters"] },
    headers: { "user-agent": "kubectl/v1.34.0", ...headers },
  });
  return { code: answer.code, body: answer.json() as JsonObject };
}

async function settle({ api, sleep }: Cluster, quietMs: number, limitMs: number): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += quietMs) {
    const revision = await api.store.revision();
    await sleep(quietMs);
    const written = (await api.server.history.catchUp()).forward(revision);
    if (written.every(({ ref }) => ref.resource === "leases" || ref.resource === "events")) return true;
  }
  return false;
}
