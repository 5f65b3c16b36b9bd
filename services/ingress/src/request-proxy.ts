// Proxies one request to a pod. It is retried on another pod only if no pod has received it, or if it is safe to
// repeat.
import { ipFamily } from "@keelson/api";
import type {
  Clock,
  Counter,
  Histogram,
  HttpHeaders,
  Metrics,
  Passed,
  RelayExchange,
  RelayTarget,
} from "@keelson/ports";
import { ClientLimits } from "./client-limits.ts";
import { attemptsMax, connectTimeoutMs, requestsMax } from "./limits.ts";
import type { Annotations } from "./routes/annotations.ts";
import { type Endpoints, isExternalAddress } from "./routes/endpoints.ts";
import { isWellFormed, normalizePath, rewrite } from "./routes/paths.ts";
import type { Backend, Route } from "./routes/route-table.ts";
import { admits } from "./routes/source-ranges.ts";

export type RequestProxyWorld = {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly endpoints: Pick<Endpoints, "inTurn" | "avoid">;
  readonly find: (host: string, path: string) => Route | undefined;
  /** Routes what no Ingress matches. Without it, that is not found. */
  readonly fallback?: Router;
  /** True for a node that forwards ports 80 and 443 here, and may replace the client's address with its own. */
  readonly isForwardingNode: (address: string) => boolean;
  readonly newRequestId: () => string;
  readonly bodyBytesMax: number;
};

export type Scheme = "http" | "https";

/** A request that has passed the checks for malformed paths and hosts. */
export type CheckedRequest = {
  readonly exchange: RelayExchange;
  readonly scheme: Scheme;
  /** The Host header. */
  readonly host: string;
  readonly rawPath: string;
  /** After `normalizePath`. */
  readonly path: string;
  readonly query: string | undefined;
};

export type Forward = Pick<
  RelayTarget,
  "protocol" | "target" | "requestEdits" | "responseEdits" | "answerTimeoutMs" | "timeoutMs"
> & {
  readonly backend: Backend | undefined;
  /** Replaces the Host header. */
  readonly host?: string | undefined;
  readonly bodyBytesMax?: number;
  /** Those of its Ingress, for their limits on a client. */
  readonly annotations?: Annotations;
};

export type Answer = { readonly status: number; readonly text: string; readonly headers?: HttpHeaders };

/** Decides where a request goes. */
export type Router = (request: CheckedRequest) => Forward | Answer;

export const notFound: Answer = { status: 404, text: "404 page not found" };

export class RequestProxy {
  readonly #world: RequestProxyWorld;
  readonly #requests: Counter;
  readonly #seconds: Histogram;
  readonly #limits: ClientLimits;
  #open = 0;

  constructor(world: RequestProxyWorld) {
    const { metrics } = world;
    this.#world = world;
    this.#limits = new ClientLimits(world.clock);
    this.#requests = metrics.counter(
      "ingress_requests_total",
      "Requests by response code; 0 means that the client disconnected.",
    );
    this.#seconds = metrics.histogram(
      "ingress_request_duration_seconds",
      "Time from receiving the request headers to the end of the response.",
      [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 60],
    );
    const open = metrics.gauge("ingress_open_requests", "Requests in flight.");
    metrics.onCollect(() => open.set(this.#open));
  }

  /** Without `router`, the request is routed by the Ingresses. */
  async serve(exchange: RelayExchange, scheme: Scheme, router?: Router): Promise<void> {
    const startedMs = this.#world.clock.monoMs();
    this.#open++;
    try {
      const code = await this.#route(exchange, scheme, router);
      this.#requests.add(1, { code: String(code) });
    } finally {
      this.#open--;
      this.#seconds.record((this.#world.clock.monoMs() - startedMs) / 1_000);
    }
  }

  async #route(exchange: RelayExchange, scheme: Scheme, router: Router | undefined): Promise<number> {
    if (this.#open > requestsMax) return refuse(exchange, 503, "too many requests", { "retry-after": "1" });
    const host = exchange.headers["host"] ?? "";
    const [, rawPath, query] = /^(\/[^?#]*)(?:\?(.*))?$/s.exec(exchange.target) ?? [];
    if (rawPath === undefined) return refuse(exchange, 400, "the request target must be a path");
    if (!isWellFormed(rawPath)) return refuse(exchange, 400, "the request path is malformed");
    if (/[\s/\\@]|\.\./.test(host)) return refuse(exchange, 400, "the Host header is malformed");
    if (exchange.method === "TRACE") return refuse(exchange, 405, "TRACE is not allowed");
    const request = { exchange, scheme, host, rawPath, path: normalizePath(rawPath), query };
    const decision = router === undefined ? this.#routeByIngress(request) : router(request);
    if ("status" in decision) return refuse(exchange, decision.status, decision.text, decision.headers);
    const { annotations, ...forward } = decision;
    if (annotations === undefined) return this.#forward(request, forward);
    const leave = this.#limits.enter(annotations, clientAddress(exchange));
    if (leave === undefined) return refuse(exchange, 503, "this client has sent too many requests");
    return this.#forward(request, forward).finally(leave);
  }

  #routeByIngress(request: CheckedRequest): Forward | Answer {
    const { exchange, scheme, host, path, query } = request;
    const route = this.#world.find(host, path);
    if (route === undefined) return this.#world.fallback?.(request) ?? notFound;
    const refusal = this.#checkAccess(exchange, route);
    if (refusal !== undefined) return refusal;
    if (route.redirectsToHttps && scheme === "http") {
      const location = `https://${host.replace(/:\d+$/, "")}${exchange.target}`;
      return { status: 308, text: "use HTTPS", headers: { location } };
    }
    const { rewriteTarget = route.path, protocol, bodyBytesMax, answerTimeoutMs } = route.annotations;
    const isRewritten = route.pattern !== undefined && rewriteTarget !== route.path;
    const target = isRewritten ? rewrite(route.pattern, rewriteTarget, { path, query }) : undefined;
    return { backend: route.backend, protocol, target, bodyBytesMax, answerTimeoutMs, annotations: route.annotations };
  }

  #checkAccess(exchange: RelayExchange, { annotations }: Route): Answer | undefined {
    if (annotations.isClosed) return { status: 503, text: "the Ingress has an unsupported setting; see its Events" };
    if (annotations.allowed === undefined && annotations.denied.length === 0) return undefined;
    const address = clientAddress(exchange);
    const isHidden = ipFamily(address) === undefined || this.#world.isForwardingNode(address);
    if (admits(annotations, isHidden ? undefined : address)) return undefined;
    const reason = isHidden ? "is hidden behind a node's; connect to the ingress's own port" : "is not allowed";
    return { status: 403, text: `the client's address ${reason}` };
  }

  async #forward(request: CheckedRequest, { backend, host, timeoutMs, ...sent }: Forward): Promise<number> {
    const { clock, endpoints, newRequestId } = this.#world;
    const { exchange } = request;
    const bodyBytesMax = Math.min(this.#world.bodyBytesMax, sent.bodyBytesMax ?? Infinity);
    if (Number(exchange.headers["content-length"] ?? 0) > bodyBytesMax)
      return refuse(exchange, 413, "the request body is too large");
    const tried: string[] = [];
    // An attempt can take until its node is found to be lost, so each chooses among the endpoints of that moment.
    const choose = (): string | undefined => backend && endpoints.inTurn(backend).find((one) => !tried.includes(one));
    let address = choose();
    if (address === undefined) return refuse(exchange, 503, "the service has no ready endpoints");
    const headers = {
      ...forwarded(exchange, request.host, request.scheme),
      "x-request-id": exchange.headers["x-request-id"] ?? newRequestId(),
      ...(host === undefined ? {} : { host }),
    };
    const to = { ...sent, headers, bodyBytesMax, connectTimeoutMs, mayResolveTo: isExternalAddress };
    const startedMs = clock.monoMs();
    while (address !== undefined) {
      const leftMs = timeoutMs === undefined ? undefined : Math.max(1, timeoutMs - (clock.monoMs() - startedMs));
      const passed = await exchange.pass({ ...to, address, timeoutMs: leftMs });
      if (passed.kind !== "unreached") return settle(exchange, passed);
      endpoints.avoid(address);
      tried.push(address);
      address = tried.length < attemptsMax ? choose() : undefined;
    }
    return refuse(exchange, 502, "no endpoint could be reached");
  }
}

function settle(exchange: RelayExchange, passed: Exclude<Passed, { kind: "unreached" }>): number {
  if (passed.kind !== "failed") return passed.status;
  switch (passed.reason) {
    case "silent":
      return refuse(exchange, 504, "the backend timed out");
    case "client-silent":
      return refuse(exchange, 408, "the request body did not arrive");
    case "disconnected":
      return refuse(exchange, 502, "the backend closed the connection");
    case "bad-request":
      return refuse(exchange, 400, "the request cannot be sent in the backend's protocol");
    case "bad-response":
      return refuse(exchange, 502, "the backend's response is invalid");
    case "body-too-large":
      return refuse(exchange, 413, "the request body is too large");
  }
}

function refuse(exchange: RelayExchange, status: number, text: string, headers?: HttpHeaders): number {
  exchange.answer(status, `${text}\n`, headers);
  return status;
}

/** The headers that applications behind ingress-nginx trust. The client's own values are replaced. */
function forwarded(exchange: RelayExchange, host: string, scheme: Scheme): HttpHeaders {
  const address = clientAddress(exchange);
  return {
    "x-forwarded-for": address,
    "x-forwarded-host": host,
    "x-forwarded-port": /:(\d+)$/.exec(host)?.[1] ?? (scheme === "https" ? "443" : "80"),
    "x-forwarded-proto": scheme,
    "x-forwarded-scheme": scheme,
    "x-original-forwarded-for": exchange.headers["x-forwarded-for"] ?? "",
    "x-real-ip": address,
    "x-scheme": scheme,
    // CGI turns it into HTTP_PROXY, which sends the application's own requests to the client's server (CVE-2016-5385).
    proxy: "",
  };
}

function clientAddress({ remoteAddress }: RelayExchange): string {
  return remoteAddress.replace(/^::ffff:/, "");
}
