// Requests for group versions of other servers: passed on with who asks in front-proxy headers, and answered with what comes
// back. Users are authenticated and authorized by then; their credentials stay here.
import { serviceUnavailable, tooManyRequests } from "@keelson/api";
import { AppError, messageOf, utf8 } from "@keelson/base";
import type { HttpHeaders } from "@keelson/ports";
import { passResponse, passUpgrade, withoutHops } from "@keelson/relay";
import type { UserInfo } from "@keelson/rest";
import { type Answer, answerFailure } from "../http/answer.ts";
import type { RequestContext } from "../http/request-context.ts";
import { requestTimeoutMs } from "../limits.ts";
import type { ApiServer } from "../server.ts";
import type { RemoteApi } from "./remote-apis.ts";
import type { Connection } from "./remote-servers.ts";

/** What kubectl prints about a 503. */
const unable = "the server is currently unable to handle the request";

export async function passOn(server: ApiServer, context: RequestContext, api: RemoteApi): Promise<Answer> {
  if (!api.isAvailable) return answerFailure(serviceUnavailable(unable));
  const { telemetry } = server.world;
  const { servers } = server.aggregation;
  // One that hangs takes no more than its share of the requests that this server can hold.
  const answered = servers.wait(api);
  if (answered === undefined)
    return answerFailure(tooManyRequests(`too many requests are waiting for ${api.name}, please try again later`, 1));
  try {
    return await servers.use(api, (connection) => send(server, context, { connection, answered }));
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

type Sending = {
  readonly connection: Connection;
  /** Called when the answer begins: what follows may last. */
  readonly answered: () => void;
};

async function send(
  { world: { clock } }: ApiServer,
  context: RequestContext,
  { connection: { origin, host }, answered }: Sending,
): Promise<Answer> {
  const { request, response, info } = context;
  const target = request.query === "" ? request.path : `${request.path}?${request.query}`;
  const headers: HttpHeaders = { ...headersFor(context), host };
  const repeated = userHeaders(context.user);
  if (response.switchProtocols !== undefined) {
    await passUpgrade({ origin, target, request, response, headers, repeated, clock });
    return { kind: "streamed" };
  }
  const hasBody = headers["content-length"] !== undefined || request.headers["transfer-encoding"] !== undefined;
  const body = hasBody ? { pieces: request.pieces() } : {};
  const leftMs = context.startedMonoMs + requestTimeoutMs - clock.monoMs();
  const timeoutMs = Math.max(1, leftMs - marginMs);
  const upstream = await origin.request({ method: request.method, target, headers, repeated, timeoutMs, ...body });
  answered();
  // Only a watch may last; everything else ends before the request's own deadline does.
  const timer = info.verb === "watch" ? undefined : clock.after(timeoutMs, () => upstream.cancel());
  try {
    await passResponse(upstream, response, { "audit-id": context.auditId });
  } finally {
    timer?.cancel();
  }
  return { kind: "streamed" };
}

/** Before the request's own deadline. */
const marginMs = 1_000;

/** What only this server may say, or only this server may see. */
const ownHeaders = /^(authorization$|host$|impersonate-|x-remote-|sec-websocket-|x-forwarded-)/;

function headersFor({ request }: RequestContext): HttpHeaders {
  const kept = Object.entries(withoutHops(request.headers)).filter(([name]) => !ownHeaders.test(name));
  const before = request.headers["x-forwarded-for"];
  return {
    ...Object.fromEntries(kept),
    "x-forwarded-for": before === undefined ? request.remoteAddress : `${before}, ${request.remoteAddress}`,
    "x-forwarded-host": request.headers["host"] ?? "",
    "x-forwarded-proto": "https",
    "x-forwarded-uri": request.path,
  };
}

/** One header for each value: their readers do not split lists. */
export function userHeaders({ name, uid, groups, extra }: UserInfo): Readonly<Record<string, readonly string[]>> {
  const extras = Object.entries(extra).map(([key, values]) => [`x-remote-extra-${escapedKey(key)}`, values] as const);
  return {
    "x-remote-user": [name],
    ...(uid === "" ? {} : { "x-remote-uid": [uid] }),
    ...(groups.length === 0 ? {} : { "x-remote-group": groups }),
    ...Object.fromEntries(extras),
  };
}

/** Keys such as `authentication.kubernetes.io/pod-name` hold characters that no header name may have. */
function escapedKey(key: string): string {
  return [...utf8(key)]
    .map((byte) => {
      const char = String.fromCharCode(byte);
      return /[\w!#$&'*+.^`|~-]/.test(char) ? char : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
    })
    .join("");
}
