// Plain HTTP beside gRPC: /health in etcd's old form, /livez and /readyz with their checks, /version, /metrics.
// Served on the client URLs and on --listen-metrics-urls.
import { messageOf as errorText, utf8 } from "@keelson/base";
import { checkRange } from "@keelson/etcd";
import type { HttpHandler, Metrics, PlainHttpAnswer } from "@keelson/ports";
import type { StoreNode } from "./member/store-node.ts";
import { etcdserverpb } from "@keelson/wire";
import { alarms } from "./rpc/maintenance.ts";
import { refuse, valueOf } from "./rpc/outcome.ts";
import { apiVersion, clusterVersion, storageVersion } from "./version.ts";

type Check = () => Promise<void>;
/** The parameters of a request, each as `name` or `name=value`. */
type Query = readonly string[];

const plain = { "content-type": "text/plain; charset=utf-8" };
const json = { "content-type": "application/json" };
const notFound = { status: 404, headers: plain, body: "404 page not found\n" };
const knownPath = /^\/(metrics|version|health|(livez|readyz)(\/[a-z_]+)?)$/;

export type Endpoints = (method: string, target: string) => Promise<PlainHttpAnswer>;

/** `node` is undefined until the member has started. Until `serving`, the member is live but not ready. */
export function createEndpoints(options: {
  readonly node: () => StoreNode | undefined;
  readonly serving: () => boolean;
  /** What the member does until then. */
  readonly activity?: () => string;
  readonly metrics: Metrics;
}): Endpoints {
  const counters = healthMetrics(options.metrics);
  return async (method, target) => {
    const [path = "/", rest = ""] = target.split("?", 2);
    if (!knownPath.test(path)) return notFound;
    if (method !== "GET" && method !== "HEAD")
      return { status: 405, headers: { ...plain, allow: "GET" }, body: "Method Not Allowed\n" };
    if (path === "/metrics")
      return {
        status: 200,
        headers: { "content-type": "text/plain; version=0.0.4; charset=utf-8" },
        body: options.metrics.expose(),
      };
    const node = options.node();
    const forClients = path === "/health" || path.startsWith("/readyz");
    if (node === undefined || (forClients && !options.serving()))
      return { status: 503, headers: plain, body: `${options.activity?.() ?? "starting"}\n` };
    const query = rest.split("&");
    if (path === "/version") return version();
    if (path === "/health") return health(node, query, counters);
    const all = path.startsWith("/livez") ? liveChecks(node) : readyChecks(node);
    return runChecks(path, { query, all, counters });
  };
}

/** The same endpoints behind the HttpServer port; `extraHeaders` are added to every response. */
export function endpointsHandler(
  endpoints: Endpoints,
  extraHeaders: Readonly<Record<string, string>> = {},
): HttpHandler {
  return async (request, response) => {
    const target = request.query === "" ? request.path : `${request.path}?${request.query}`;
    const { status, headers, body } = await endpoints(request.method, target);
    response.head(status, { ...headers, ...extraHeaders });
    response.end(utf8(body));
  };
}

function version(): PlainHttpAnswer {
  const body = JSON.stringify({ etcdserver: apiVersion, etcdcluster: clusterVersion, storage: storageVersion });
  return { status: 200, headers: json, body };
}

/** The health check metrics, under etcd's names. */
function healthMetrics(metrics: Metrics) {
  metrics.gauge("etcd_server_version", "Version of the API, as a label.").set(1, { server_version: apiVersion });
  const label = { cluster_version: clusterVersion.replace(/\.\d+$/, "") };
  metrics.gauge("etcd_cluster_version", "Major and minor version of the cluster, as a label.").set(1, label);
  return {
    success: metrics.counter("etcd_server_health_success", "Successful /health checks."),
    failures: metrics.counter("etcd_server_health_failures", "Failed /health checks."),
    last: metrics.gauge("etcd_server_healthcheck", "Result of the most recent run of each health check."),
    total: metrics.counter("etcd_server_healthchecks_total", "Health checks run, by result."),
  };
}

type HealthMetrics = ReturnType<typeof healthMetrics>;

async function health(node: StoreNode, query: Query, counters: HealthMetrics): Promise<PlainHttpAnswer> {
  const reason = await unhealthy(node, query);
  if (reason === undefined) counters.success.add(1);
  else counters.failures.add(1);
  const body = JSON.stringify({ health: reason === undefined ? "true" : "false", reason: reason ?? "" });
  return { status: reason === undefined ? 200 : 503, headers: json, body };
}

async function unhealthy(node: StoreNode, query: Query): Promise<string | undefined> {
  for (const { alarm } of alarms(node)) {
    const name = alarm === etcdserverpb.AlarmType.NOSPACE ? "NOSPACE" : "CORRUPT";
    if (!query.includes(`exclude=${name}`)) return `ALARM ${name}`;
  }
  const serializable = query.includes("serializable=true");
  if (!serializable && node.group.status().leader === undefined) return "RAFT NO LEADER";
  if (!serializable && node.group.health === "slow" && !query.includes("exclude=SLOW")) return "SLOW";
  try {
    await read(node, serializable);
    return undefined;
  } catch (error) {
    return `RANGE ERROR:${errorText(error)}`;
  }
}

function liveChecks(node: StoreNode): Readonly<Record<string, Check>> {
  return { serializable_read: () => read(node, true) };
}

function readyChecks(node: StoreNode): Readonly<Record<string, Check>> {
  return {
    data_corruption: async () => {
      const corrupt = alarms(node).some(({ alarm }) => alarm === etcdserverpb.AlarmType.CORRUPT);
      if (corrupt) throw new Error("alarm activated: CORRUPT");
    },
    serializable_read: () => read(node, true),
    linearizable_read: async () => {
      const problem = node.snapshotProblem();
      if (problem !== undefined) throw new Error(problem);
      await read(node, false);
    },
    non_learner: async () => {
      if (node.group.status().isLearner && !node.isReplica()) throw new Error("not supported for learner");
    },
  };
}

type Checks = {
  readonly query: Query;
  readonly all: Readonly<Record<string, Check>>;
  readonly counters: HealthMetrics;
};

async function runChecks(path: string, { query, all, counters }: Checks): Promise<PlainHttpAnswer> {
  const [, type = "", only] = path.split("/");
  if (only !== undefined && !Object.hasOwn(all, only)) return notFound;
  const isWanted = (name: string): boolean => (only === undefined ? !query.includes(`exclude=${name}`) : name === only);
  const run = async ([name, check]: readonly [string, Check]): Promise<string> => {
    const problem = await check().then(() => undefined, errorText);
    counters.last.set(problem === undefined ? 1 : 0, { type, name });
    counters.total.add(1, { type, name, status: problem === undefined ? "success" : "error" });
    return problem === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`;
  };
  const checks = Object.entries(all).filter(([name]) => isWanted(name));
  const lines = await Promise.all(checks.map(run));
  const report = lines.join("");
  if (lines.some((line) => line.startsWith("[-]"))) return { status: 503, headers: plain, body: report };
  const isVerbose = query.some((parameter) => /^verbose(=|$)/.test(parameter));
  return { status: 200, headers: plain, body: isVerbose ? `${report}ok\n` : "ok\n" };
}

const probe = etcdserverpb.RangeRequest.decode(
  etcdserverpb.RangeRequest.encode({
    key: new Uint8Array([0]),
    rangeEnd: new Uint8Array([0]),
    limit: 1,
    keysOnly: true,
    serializable: true,
  }),
);

/** A read of one key without its value, as a client would make it. */
async function read(node: StoreNode, serializable: boolean): Promise<void> {
  refuse(checkRange(probe));
  if (!serializable) await node.barrier.wait();
  valueOf(node.state.range(probe, { skipCount: true }));
}
