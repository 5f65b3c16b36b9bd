// Proxies a request to another server and streams the response back. An upgrade request becomes a raw connection to
// that server if it accepts.
import { AppError, messageOf } from "@keelson/base";
import type {
  Clock,
  HttpClientRequest,
  HttpClientResponse,
  HttpHeaders,
  HttpOrigin,
  HttpRequest,
  HttpResponse,
} from "@keelson/ports";
import { relay } from "./relay.ts";

/** Headers needed to negotiate a protocol upgrade. */
const upgradeHeaders = [
  "upgrade",
  "x-stream-protocol-version",
  "sec-websocket-accept",
  "sec-websocket-extensions",
  "sec-websocket-key",
  "sec-websocket-protocol",
  "sec-websocket-version",
];

export type ProxyRequest = {
  readonly origin: HttpOrigin;
  /** Path with query at the other server. */
  readonly target: string;
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  /** Headers to send in addition to the upgrade headers. */
  readonly headers?: HttpHeaders;
  /** As in {@link HttpClientRequest}. */
  readonly repeated?: HttpClientRequest["repeated"];
  readonly clock: Clock;
  /** Answers the client if the server does not switch protocols, and returns the status. Default: `proxyResponse`. */
  readonly onRefusal?: (refusal: HttpClientResponse, response: HttpResponse) => Promise<number>;
};

/** How long to wait for the backend to accept the upgrade. */
const upgradeTimeoutMs = 30_000;

/** Proxies an upgrade request; its response must have `switchProtocols`. Resolves at the end with the status sent. */
export async function proxyUpgrade(proxied: ProxyRequest): Promise<number> {
  const { origin, target, request, response, repeated, clock } = proxied;
  const headers = { ...proxied.headers, ...only(request.headers, upgradeHeaders) };
  const sent = { method: request.method, target, headers, ...(repeated === undefined ? {} : { repeated }) };
  const answer = await origin.upgrade({ ...sent, timeoutMs: upgradeTimeoutMs });
  if (!answer.switched) return await (proxied.onRefusal ?? proxyResponse)(answer.response, response);
  const client = response.switchProtocols?.(only(answer.headers, upgradeHeaders));
  if (client === undefined) answer.stream.cut();
  else await relay(client, answer.stream, clock);
  return 101;
}

/** Forwards a backend's response, adding `headers` to its own. */
export async function proxyResponse(
  upstream: HttpClientResponse,
  response: HttpResponse,
  headers: HttpHeaders = {},
): Promise<number> {
  response.onClose(() => upstream.cancel());
  response.head(upstream.status, { ...withoutHopByHopHeaders(upstream.headers), ...headers }, { flush: true });
  try {
    for await (const chunk of upstream.body) {
      if (response.closed) break;
      if (!response.write(chunk)) await response.drained();
    }
  } catch (error) {
    // The headers are already sent, so the only way to signal the error is to abort.
    if (!(error instanceof AppError)) throw new AppError("net.disconnected", messageOf(error), { cause: error });
  }
  response.end();
  return upstream.status;
}

/** Hop-by-hop headers (RFC 9110, section 7.6.1), which are not forwarded. */
const hopByHopHeaders: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);

/** Headers that may travel on to the next server. */
export function withoutHopByHopHeaders(headers: HttpHeaders): HttpHeaders {
  const named = new Set((headers["connection"] ?? "").toLowerCase().split(/\s*,\s*/));
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !hopByHopHeaders.has(name) && !named.has(name)));
}

/** The separate values of the request's repeated headers, for those that `forwarded` passes on unchanged. */
export function repeatedAmong(
  forwarded: HttpHeaders,
  { headers, repeated = {} }: Pick<HttpRequest, "headers" | "repeated">,
): NonNullable<HttpRequest["repeated"]> {
  // This leaves out cookies, which are joined otherwise, and headers such as Host, of which only the first counts.
  const isJoined = (name: string, values: readonly string[]): boolean => headers[name] === values.join(", ");
  return Object.fromEntries(
    Object.entries(repeated).filter(([name, values]) => isJoined(name, values) && forwarded[name] === headers[name]),
  );
}

function only(headers: HttpHeaders, names: readonly string[]): HttpHeaders {
  return Object.fromEntries(names.flatMap((name) => (headers[name] === undefined ? [] : [[name, headers[name]]])));
}
