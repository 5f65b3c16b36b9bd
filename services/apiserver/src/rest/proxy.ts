// The `/proxy` subresource of pods, Services and nodes: forwards any method and path. Links and redirects in the
// response are rewritten, so that they work in a browser behind `kubectl proxy`.
import { AppError, messageOf, tryDecodePercent } from "@keelson/base";
import { badRequest, type Kind, type KubeObject, serviceUnavailable } from "@keelson/api";
import type { HttpClientResponse, HttpHeaders, HttpOrigin, HttpRequest } from "@keelson/ports";
import { first, HtmlLinks, type LinkPlace, parseProxyName, proxiedLink, type ProxyName } from "@keelson/rest";
import { proxyResponse, proxyUpgrade, repeatedAmong, withoutHopByHopHeaders } from "@keelson/stream-proxy";
import { proxyResponseTimeoutMs } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld } from "../world.ts";
import { type GetParts, readObjectOf } from "./get.ts";
import type { Handler } from "./kind-hooks.ts";
import type { Backend } from "./proxy-backend.ts";

export type ProxyParts = GetParts & { readonly world: Pick<ApiserverWorld, "clock" | "httpClient"> };

/** Finds the backend for an object of one kind. */
export type Locate<Parts> = (parts: Parts, object: KubeObject, name: ProxyName) => Outcome<Backend>;

export function proxyHandler<Parts>(locate: Locate<Parts>): Handler<Parts & ProxyParts> {
  return (parts, context, kind) => serveProxy(parts, context, kind, (object, name) => locate(parts, object, name));
}

async function serveProxy(
  parts: ProxyParts,
  context: RequestContext,
  kind: Kind,
  locate: (object: KubeObject, name: ProxyName) => Outcome<Backend>,
): Promise<Answer> {
  const { request, response, info } = context;
  const name = parseProxyName(info.name);
  if (name === undefined) return answerFailure(badRequest(`invalid ${kind.singular} request "${info.name}"`));
  const about = { ...context, info: { ...info, name: name.name }, query: new Map() }; // the backend gets the query
  const object = await readObjectOf(parts, about, kind);
  if (!object.ok) return answerFailure(object.status);
  const backend = locate(object.value, name);
  if (!backend.ok) return answerFailure(backend.status);
  const [, prefix = "", inUrl = ""] = proxyPath.exec(request.path) ?? [];
  // The admitted path counts. If it is the one in the URL, the backend gets it with the client's escapes.
  const admitted = first(context.query, "path");
  const path = admitted === backendPathOf(request.path) ? inUrl : encodedPath(admitted);
  const query = request.query === "" ? "" : `?${request.query}`;
  // Redirect to a trailing slash, or relative links would drop the "proxy" segment.
  if (path === "" && ["GET", "HEAD"].includes(request.method)) return moved(`${prefix}/${query}`);
  const place = {
    prefix,
    serverHost: backend.value.url.replace(/^.*\/\//, ""),
    clientHost: request.headers["host"] ?? "",
  };
  const { host: _, ...withoutHost } = headersFor(context);
  // The Host header is also the name that the backend's certificate must have, where that is verified.
  const { tls } = backend.value;
  const headers = tls === undefined || tls.isUnverified === true ? headersFor(context) : withoutHost;
  const repeated = repeatedAmong(headers, request);
  const target = `${path || "/"}${query}`;
  const origin = parts.world.httpClient.origin(backend.value.url, backend.value.tls, { network: "cluster" });
  try {
    if (response.switchProtocols !== undefined)
      await proxyUpgrade({ origin, target, request, response, headers, repeated, clock: parts.world.clock });
    else await send(origin, context, { target, headers, repeated, place });
    return { kind: "streamed" };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return answerFailure(serviceUnavailable(`error trying to reach service: ${messageOf(error)}`));
  } finally {
    origin.close();
  }
}

/** Captures the proxy prefix and the backend's path, both still URL-encoded. */
const proxyPath = /^(\/+api\/+v1\/+(?:namespaces\/+[^/]+\/+)?(?:pods|services|nodes)\/+[^/]+\/+proxy)(\/.*)?$/;

/** The decoded part of a proxy request's path that is meant for the backend. */
export function backendPathOf(requestPath: string): string {
  const [, , path = ""] = proxyPath.exec(requestPath) ?? [];
  return tryDecodePercent(path) ?? path;
}

function encodedPath(path: string): string {
  return `/${path.replace(/^\//, "").toWellFormed().split("/").map(encodeURIComponent).join("/")}`;
}

function moved(location: string): Answer {
  return { kind: "bytes", code: 301, contentType: "text/plain", bytes: new Uint8Array(0), headers: { location } };
}

/** The client's credentials are never forwarded to the backend. */
function headersFor({ request }: RequestContext): HttpHeaders {
  const { authorization: _, "accept-encoding": __, ...rest } = withoutHopByHopHeaders(request.headers);
  const known = Object.entries(rest).filter(([name]) => !/^(impersonate-|sec-websocket-)/.test(name));
  const before = rest["x-forwarded-for"] === undefined ? "" : `${rest["x-forwarded-for"]}, `;
  return {
    ...Object.fromEntries(known),
    "x-forwarded-for": `${before}${request.remoteAddress}`,
    "x-forwarded-host": request.headers["host"] ?? "",
    "x-forwarded-proto": "https",
    "x-forwarded-uri": request.path,
  };
}

type ProxyExchange = {
  readonly target: string;
  readonly headers: HttpHeaders;
  readonly repeated: HttpRequest["repeated"];
  readonly place: LinkPlace;
};

async function send(
  origin: HttpOrigin,
  context: RequestContext,
  { target, headers, repeated, place }: ProxyExchange,
): Promise<void> {
  const { request, response } = context;
  const hasBody = headers["content-length"] !== undefined || request.headers["transfer-encoding"] !== undefined;
  const body = hasBody ? { pieces: request.pieces() } : {};
  const upstream = await origin.request({
    method: request.method,
    target,
    headers,
    repeated,
    timeoutMs: proxyResponseTimeoutMs,
    ...body,
  });
  const { location } = upstream.headers;
  const fitted = location === undefined ? {} : { location: proxiedLink(location, place) };
  await proxyResponse(fitLinks(upstream, place), response, fitted);
}

function fitLinks(upstream: HttpClientResponse, place: LinkPlace): HttpClientResponse {
  const { "content-length": _, ...headers } = upstream.headers;
  const isPlain = headers["content-encoding"] === undefined;
  if (!isPlain || headers["content-type"]?.startsWith("text/html") !== true) return upstream;
  const links = new HtmlLinks(place);
  async function* fitted(): AsyncGenerator<Uint8Array> {
    for await (const piece of upstream.body) yield links.push(piece);
    yield links.end();
  }
  return { ...upstream, headers, body: fitted() };
}
