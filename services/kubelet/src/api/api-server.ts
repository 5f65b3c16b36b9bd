// The kubelet API, with upstream's paths: the logs of containers and of the node, exec, attach, port-forward, checkpoints, pods, stats and health.
// Everything except health requires authorization.
import type { Pod } from "@keelson/api";
import { tryDecodePercent, utf8 } from "@keelson/base";
import type {
  Clock,
  Disk,
  FileTree,
  HttpClient,
  HttpHandler,
  HttpListener,
  HttpRequest,
  HttpResponse,
  HttpServer,
  Programs,
  Scope,
  Telemetry,
  TlsMaterial,
} from "@keelson/ports";
import {
  containerLogPath,
  newestContainer,
  parseLogOptions,
  podLogDirectory,
  previousAttempt,
  resourceMetrics,
  type Machine,
  machineInfo,
  type RuntimePod,
  type UsageReport,
} from "@keelson/pods";
import type { ZPages } from "@keelson/process";
import { parseQuery } from "@keelson/rest";
import { streamComponentLog } from "../components/component-logs.ts";
import type { ComponentPods } from "../components/component-pods.ts";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { eraseContainerLogs, type EraseLogsOptions } from "../logs/erase-logs.ts";
import type { NodeMetrics } from "../metrics/node-metrics.ts";
import type { KubeletAccess } from "./access.ts";
import { serveCheckpoint } from "./checkpoint.ts";
import { streamLogs } from "./container-logs.ts";
import type { SystemLogs } from "./flags.ts";
import { serveNodeLogs } from "./node-logs.ts";
import { servePodStreams, type StreamKind } from "./pod-streams.ts";
import { fail, json, plain } from "./responses.ts";

export type KubeletApiOptions = {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  readonly files: FileTree;
  readonly nodeName: string;
  readonly rootDir: string;
  readonly hasDebuggingHandlers: boolean;
  readonly systemLogs: SystemLogs;
  readonly zPages?: ZPages | undefined;
  readonly logRoot: string;
  readonly machine: Machine;
  readonly programs: Programs;
  readonly components: Pick<ComponentPods, "find">;
  readonly pods: () => readonly Pod[];
  readonly runtimePod: (uid: string) => RuntimePod;
  /** Undefined if this node collects no stats. */
  readonly usage: (() => Promise<UsageReport>) | undefined;
  readonly nodeMetrics: Pick<NodeMetrics, "expose" | "recent" | "summary">;
  readonly runtime: RuntimeClient;
  readonly http: HttpClient;
  readonly access: KubeletAccess;
  readonly shippers?: EraseLogsOptions["shippers"];
};

export type ApiPort = {
  readonly httpServer: HttpServer;
  /** `host:port`. */
  readonly address: string;
  /** `ca` verifies clients. */
  readonly tls: TlsMaterial;
};

/** What /statusz lists beside its own pages. */
const otherPaths = ["/healthz", "/logs", "/metrics", "/pods", "/stats/summary"];

/** Without debugging handlers, upstream answers 405 for paths that begin with one of these. */
const disabledPaths: ReadonlySet<string> = new Set([
  "attach",
  "containerLogs",
  "exec",
  "logs",
  "portForward",
  "run",
  "runningpods",
]);

/** Serves until the listener is closed. */
export function serveKubeletApi(
  options: KubeletApiOptions,
  { httpServer, address, tls }: ApiPort,
): Promise<HttpListener> {
  const { telemetry } = options;
  return httpServer.listen({ address, tls }, async (request, response) => {
    try {
      await route(options, request, response);
    } catch (error) {
      telemetry.logger.log("error", "kubelet API request failed", { path: request.path, cause: error });
      if (!response.closed) fail(response, 500, "InternalError", "internal error");
    }
  });
}

/** The handler of the unauthenticated read-only port. */
export function createReadOnlyHandler(options: KubeletApiOptions): HttpHandler {
  return async (request, response) => {
    if (isHealth(request)) return plain(response, "ok");
    if (request.method !== "GET") return fail(response, 405, "MethodNotAllowed", "method not allowed");
    if (!(await readNode(options, request, response)))
      fail(response, 404, "NotFound", "the kubelet does not serve this path");
  };
}

/** The handler of the healthz port. */
export async function healthHandler(request: HttpRequest, response: HttpResponse): Promise<void> {
  await Promise.resolve();
  if (isHealth(request)) plain(response, "ok");
  else fail(response, 404, "NotFound", "this port serves only the kubelet's health checks");
}

function isHealth({ path }: HttpRequest): boolean {
  return path === "/healthz" || path === "/healthz/ping";
}

async function route(options: KubeletApiOptions, request: HttpRequest, response: HttpResponse): Promise<void> {
  const [first = "", ...rest] = request.path
    .split("/")
    .slice(1)
    .map((part) => tryDecodePercent(part) ?? part);
  if (isHealth(request)) return plain(response, "ok");
  const access = await options.access.authorize(request);
  if (access.kind === "unknown") return fail(response, 401, "Unauthorized", "Unauthorized");
  if (access.kind === "forbidden") return fail(response, 403, "Forbidden", access.message);
  // `keelson forget` must reach every node, and this shows nothing.
  if (first === "containerLogs" && rest.length === 0 && request.method === "DELETE") {
    await eraseContainerLogs(options, parseQuery(request.query).get("pod") ?? []);
    return plain(response, "ok");
  }
  if (!options.hasDebuggingHandlers) {
    const isDisabled = disabledPaths.has(first) || (first === "debug" && rest[0] === "pprof");
    if (isDisabled) return fail(response, 405, "MethodNotAllowed", "Debug endpoints are disabled.");
    // What is left is what the read-only port serves, so a handler that is added below is off too.
    return await createReadOnlyHandler(options)(request, response);
  }
  if (isStreamKind(first)) return await streams(options, [first, ...rest], request, response);
  if (first === "checkpoint" && rest.length === 3 && request.method === "POST") {
    const [namespace = "", name = "", container = ""] = rest;
    const timeout = queryOf(request.query).get("timeout");
    return await serveCheckpoint(options, { pod: podNamed(options, namespace, name), container, timeout, response });
  }
  if (first === "logs" && ["GET", "POST"].includes(request.method)) {
    const hostProcess = (name: string) => options.components.find("kube-system", `${name}-${options.nodeName}`);
    return await serveNodeLogs(
      { ...options, hostProcess },
      { path: rest.join("/"), query: parseQuery(request.query), response },
    );
  }
  if (request.method !== "GET" || first === "checkpoint")
    return fail(response, 405, "MethodNotAllowed", "method not allowed");
  const page = options.zPages?.({ path: request.path, accept: request.headers["accept"], otherPaths });
  if (page !== undefined) {
    response.head(page.status, page.headers);
    return response.end(utf8(page.body));
  }
  if (first === "containerLogs" && rest.length === 3)
    return await logs(options, rest as [string, string, string], request, response);
  if (!(await readNode(options, request, response)))
    fail(response, 404, "NotFound", "the kubelet does not serve this path");
}

/** Serves the pods and stats paths; returns false for any other path. */
async function readNode(
  options: KubeletApiOptions,
  { path, query }: HttpRequest,
  response: HttpResponse,
): Promise<boolean> {
  const { nodeMetrics, pods, usage } = options;
  const metrics = await nodeMetrics.expose(path);
  if (path === "/pods" || path === "/pods/")
    json(response, 200, { kind: "PodList", apiVersion: "v1", metadata: {}, items: pods() });
  else if (metrics !== undefined) plain(response, metrics);
  else if (path === "/stats/recent") json(response, 200, nodeMetrics.recent(queryOf(query).get("namespace") ?? ""));
  else if (path === "/spec" || path === "/spec/") json(response, 200, machineInfo(options.machine));
  else if (path === "/stats/summary" && usage !== undefined) json(response, 200, await nodeMetrics.summary());
  else if (path === "/metrics/resource" && usage !== undefined) plain(response, resourceMetrics(await usage()));
  else return false;
  return true;
}

function isStreamKind(word: string): word is StreamKind {
  return word === "exec" || word === "attach" || word === "portForward";
}

/** `/exec/<namespace>/<pod>/<container>`, with the pod's uid before the container or not; port-forward has none. */
async function streams(
  options: KubeletApiOptions,
  [kind, namespace = "", name = "", ...rest]: readonly [StreamKind, ...string[]],
  request: HttpRequest,
  response: HttpResponse,
): Promise<void> {
  const container = kind === "portForward" ? "" : (rest.pop() ?? "");
  const [uid] = rest;
  const pod = podNamed(options, namespace, name);
  if (pod === undefined && options.components.find(namespace, name) !== undefined)
    return fail(response, 400, "BadRequest", `pod "${name}" stands for a process of the host, and has no container`);
  if (pod === undefined || (uid !== undefined && pod.metadata?.uid !== uid))
    return fail(response, 404, "NotFound", `pod does not exist`);
  const query = parseQuery(request.query);
  await servePodStreams(options, { kind, pod, container, query, request, response });
}

function podNamed(options: KubeletApiOptions, namespace: string, name: string): Pod | undefined {
  return options.pods().find(({ metadata }) => metadata?.namespace === namespace && metadata.name === name);
}

async function logs(
  options: KubeletApiOptions,
  [namespace, name, container]: readonly [string, string, string],
  request: HttpRequest,
  response: HttpResponse,
): Promise<void> {
  const pod = podNamed(options, namespace, name);
  const uid = pod?.metadata?.uid;
  const parsed = parseLogOptions(queryOf(request.query), options.clock.wallMs());
  if (!parsed.ok) return fail(response, 400, "BadRequest", parsed.problem);
  const process = pod === undefined ? options.components.find(namespace, name) : undefined;
  if (process !== undefined && parsed.options.previous)
    return fail(response, 400, "BadRequest", `the log of pod "${name}" holds all its runs; leave out --previous`);
  if (process !== undefined) return await streamComponentLog(options, { process, options: parsed.options, response });
  if (pod === undefined || uid === undefined) return fail(response, 404, "NotFound", `pod "${name}" not found`);
  const newest = newestContainer(options.runtimePod(uid), container);
  const attempt = parsed.options.previous ? newest && previousAttempt(pod, newest) : (newest?.attempt ?? 0);
  if (attempt === undefined) {
    return fail(response, 400, "BadRequest", `previous terminated container "${container}" in pod "${name}" not found`);
  }
  if (newest === undefined) {
    const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
    const reason = statuses.find((status) => status.name === container)?.state?.waiting?.reason ?? "ContainerCreating";
    return fail(
      response,
      400,
      "BadRequest",
      `container "${container}" in pod "${name}" is waiting to start: ${waitingMessages[reason] ?? reason}`,
    );
  }
  await streamLogs({
    disk: options.disk,
    scope: options.scope,
    path: `${podLogDirectory(options.logRoot, { namespace, name, uid })}/${containerLogPath(container, attempt)}`,
    options: parsed.options,
    response,
    living: () => {
      const now = newestContainer(options.runtimePod(uid), container);
      return !parsed.options.previous && now?.id === newest.id && now.phase === "running";
    },
  });
}

const waitingMessages: Readonly<Record<string, string>> = {
  ErrImagePull: "image can't be pulled",
  ImagePullBackOff: "trying and failing to pull image",
};

function queryOf(query: string): ReadonlyMap<string, string> {
  return new Map([...parseQuery(query)].map(([name, values]) => [name, values[0] ?? ""]));
}
