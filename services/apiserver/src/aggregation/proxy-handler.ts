// Proxies requests to aggregated API servers, with the user's identity in front-proxy headers. The user has already
// been authenticated and authorized, and their credentials are not forwarded.
import { badRequest, serviceUnavailable, tooManyRequests } from "@keelson/api";
import { AppError, fitsHeader, messageOf, toHeaderValue, utf8 } from "@keelson/base";
import type { HttpHeaders } from "@keelson/ports";
import type { UserInfo } from "@keelson/rest";
import { proxyResponse, proxyUpgrade, repeatedAmong, withoutHopByHopHeaders } from "@keelson/stream-proxy";
import { type Answer, answerFailure } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld } from "../world.ts";
import type { Aggregation } from "./aggregation.ts";
import { withoutRedirects } from "./redirects.ts";
import type { RemoteApi } from "./remote-apis.ts";
import type { Connection } from "./remote-servers.ts";

export type AggregatedProxyParts = {
  readonly aggregation: Aggregation;
  readonly config: { readonly aggregation: { readonly rejectsRedirects: boolean } };
  readonly world: Pick<ApiserverWorld, "clock" | "telemetry">;
};

/** The text that kubectl prints for a 503. */
const unable = "the server is currently unable to handle the request";

export async function proxyToAggregated(
  parts: AggregatedProxyParts,
  context: RequestContext,
  api: RemoteApi,
): Promise<Answer> {
  if (!api.isAvailable) return answerFailure(serviceUnavailable(unable));
  // The aggregated server would take the user " alice" for "alice".
  const unfit = namesOf(context.user).find((name) => !fitsHeader(name));
  if (unfit !== undefined)
    return answerFailure(
      badRequest(`the name ${JSON.stringify(unfit)} cannot be passed on to ${api.name} in a header`),
    );
  const { telemetry } = parts.world;
  const { servers } = parts.aggregation;
  // Limit pending requests, so that a hanging server cannot use up this server's capacity.
  const answered = servers.wait(api);
  if (answered === undefined)
    return answerFailure(tooManyRequests(`too many requests are waiting for ${api.name}, please try again later`, 1));
  try {
    return await servers.use(api, (connection) => send(parts, context, { connection, answered }));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    telemetry.logger.log("warn", "an aggregated API server is not responding", {
      api: api.name,
      reason: messageOf(error),
    });
    return answerFailure(serviceUnavailable(`error trying to reach service: ${messageOf(error)}`));
  } finally {
    answered();
  }
}

type ProxyExchange = {
  readonly connection: Connection;
  /** Called when the response headers arrive. The body may be streamed for a long time. */
  readonly answered: () => void;
};

async function send(
  { world: { clock }, config }: AggregatedProxyParts,
  context: RequestContext,
  { connection, answered }: ProxyExchange,
): Promise<Answer> {
  const { host } = connection;
  const origin = config.aggregation.rejectsRedirects ? withoutRedirects(connection.origin) : connection.origin;
  const { request, response, info } = context;
  const target = request.query === "" ? request.path : `${request.path}?${request.query}`;
  const headers: HttpHeaders = { ...headersFor(context), host };
  const repeated = { ...repeatedAmong(headers, request), ...userHeaders(context.user) };
  if (response.switchProtocols !== undefined) {
    await proxyUpgrade({ origin, target, request, response, headers, repeated, clock });
    return { kind: "streamed" };
  }
  const hasBody = headers["content-length"] !== undefined || request.headers["transfer-encoding"] !== undefined;
  const body = hasBody ? { pieces: request.pieces() } : {};
  const leftMs = context.startedMonoMs + context.settings.timeoutMs - clock.monoMs();
  const timeoutMs = Math.max(1, leftMs - marginMs);
  const upstream = await origin.request({ method: request.method, target, headers, repeated, timeoutMs, ...body });
  answered();
  // Every request except a watch is cancelled before its own deadline.
  const timer = info.verb === "watch" ? undefined : clock.after(timeoutMs, () => upstream.cancel());
  try {
    await proxyResponse(upstream, response, { "audit-id": context.auditId });
  } finally {
    timer?.cancel();
  }
  return { kind: "streamed" };
}

/** Safety margin before the request's deadline. */
const marginMs = 1_000;

/** Headers that are never forwarded: credentials, and those that only this server may set. */
const ownHeaders = /^(authorization$|host$|impersonate-|x-remote-|sec-websocket-|x-forwarded-)/;

function headersFor({ request }: RequestContext): HttpHeaders {
  const kept = Object.entries(withoutHopByHopHeaders(request.headers)).filter(([name]) => !ownHeaders.test(name));
  const before = request.headers["x-forwarded-for"];
  return {
    ...Object.fromEntries(kept),
    "x-forwarded-for": before === undefined ? request.remoteAddress : `${before}, ${request.remoteAddress}`,
    "x-forwarded-host": request.headers["host"] ?? "",
    "x-forwarded-proto": "https",
    "x-forwarded-uri": request.path,
  };
}

/** One header per value, because receivers do not split lists. */
function userHeaders({ name, uid, groups, extra }: UserInfo): Readonly<Record<string, readonly string[]>> {
  const lists = [
    ["x-remote-user", [name]],
    ["x-remote-uid", uid === "" ? [] : [uid]],
    ["x-remote-group", groups],
    ...Object.entries(extra).map(([key, values]) => [`x-remote-extra-${escapedKey(key)}`, values] as const),
  ] as const;
  return Object.fromEntries(
    lists.filter(([, values]) => values.length > 0).map(([header, values]) => [header, values.map(toHeaderValue)]),
  );
}

function namesOf({ name, uid, groups, extra }: UserInfo): readonly string[] {
  return [name, uid, ...groups, ...Object.values(extra).flat()];
}

/** Keys such as `authentication.kubernetes.io/pod-name` contain characters that are invalid in header names. */
function escapedKey(key: string): string {
  return [...utf8(key)]
    .map((byte) => {
      const char = String.fromCharCode(byte);
      return /[\w!#$&'*+.^`|~-]/.test(char) ? char : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
    })
    .join("");
}
