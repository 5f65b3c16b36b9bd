// Follows redirects as Go's http.Client does, except from https to http. Credentials go to the first origin only.
import { AppError } from "@keelson/base";
import type { HttpClientRequest, HttpClientResponse, HttpOrigin } from "@keelson/ports";
import { clientTimeoutMs, redirectsMax } from "./limits.ts";

/** Opens another origin, which trusts the same CAs. */
export type OpenOrigin = (url: URL) => HttpOrigin;

const keepsMethod: ReadonlySet<number> = new Set([307, 308]);
const becomesGet: ReadonlySet<number> = new Set([301, 302, 303]);

type RedirectOptions = {
  readonly url: URL;
  readonly open: OpenOrigin;
  /**
   * A write is redirected only as it is. As a GET it would seem to succeed without any effect, and without its query a
   * dry run would take effect.
   */
  readonly keepsWrites: boolean;
};

/** `home` is the origin at `url`. */
export function followingRedirects(home: HttpOrigin, { url, open, keepsWrites }: RedirectOptions): HttpOrigin {
  return {
    upgrade: (request) => home.upgrade(request),
    close: () => home.close(),
    request: async (first) => {
      const deadlineMs = performance.now() + (first.timeoutMs ?? clientTimeoutMs);
      const host = first.headers?.["host"];
      const start = URL.parse(`${url.protocol}//${host ?? url.host}${first.target}`) ?? url;
      let [request, at] = [first, start];
      for (let requests = 1; ; requests++) {
        const response = await (at.origin === start.origin ? home.request(request) : requestOnce(open(at), request));
        const next = locationOf(response, at);
        const isAway = next?.origin !== start.origin;
        // A request with a Host header is for a Service, and must not lead out of it. A stream cannot be sent again.
        if (next === undefined || (isAway && host !== undefined) || request.pieces !== undefined) return response;
        const isAltered = !keepsMethod.has(response.status) || next.search !== at.search;
        if (keepsWrites && request.method !== "GET" && isAltered) return response;
        response.cancel();
        if (requests === redirectsMax) throw new AppError("net.unreachable", `stopped after ${redirectsMax} redirects`);
        const timeoutMs = Math.max(1, Math.round(deadlineMs - performance.now()));
        request = { ...redirected(request, response.status, isAway), target: next.pathname + next.search, timeoutMs };
        at = next;
      }
    },
  };
}

function locationOf({ status, headers }: HttpClientResponse, from: URL): URL | undefined {
  const location = headers["location"] ?? "";
  if (location === "" || !(keepsMethod.has(status) || becomesGet.has(status))) return undefined;
  const url = URL.parse(location, from.href);
  return url?.protocol === "https:" || url?.protocol === from.protocol ? url : undefined;
}

function redirected(request: HttpClientRequest, status: number, isAway: boolean): HttpClientRequest {
  const isSame = keepsMethod.has(status);
  const dropped = [...(isAway ? ["authorization", "cookie"] : []), ...(isSame ? [] : ["content-type"])];
  const headers = Object.fromEntries(Object.entries(request.headers ?? {}).filter(([name]) => !dropped.includes(name)));
  if (isSame) return { ...request, headers };
  const { body: _body, ...rest } = request;
  return { ...rest, method: request.method === "HEAD" ? "HEAD" : "GET", headers };
}

/** Closes the origin when the response ends. */
async function requestOnce(origin: HttpOrigin, request: HttpClientRequest): Promise<HttpClientResponse> {
  const response = await origin.request(request).catch((error: unknown) => {
    origin.close();
    throw error;
  });
  const cancel = (): void => {
    response.cancel();
    origin.close();
  };
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      yield* response.body;
    } finally {
      cancel();
    }
  }
  return { status: response.status, headers: response.headers, body: body(), cancel };
}
