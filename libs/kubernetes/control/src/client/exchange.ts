// Sends one request, with failover between API servers. A write is sent again only if the last attempt certainly had no
// effect, or if its precondition lets at most one attempt succeed. After an attempt whose outcome is unknown, only a success
// is returned: a rejection may be the effect of that very attempt, so the call throws `api.uncertain` instead.
import { AppError, nextBackoffMs } from "@keelson/base";
import type { Clock, HttpClientRequest, HttpClientResponse, HttpHeaders } from "@keelson/ports";
import type { AttemptTimeout } from "./attempt-timeout.ts";
import { failureOf, OversizedResponse, readJson } from "./body.ts";
import type { ApiFailure, ApiOutcome, CallOptions } from "./contract.ts";
import {
  attemptTimeoutMs,
  callTimeoutMs,
  retryAfterMaxSeconds,
  retryBaseMs,
  retryMaxMs,
  reasonLengthMax,
} from "./limits.ts";
import type { Server, Servers } from "./servers.ts";

export type Call = {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly target: string;
  readonly body?: Uint8Array;
  readonly contentType?: string;
  /** Safe to send twice: it is a read, or its preconditions reject the second attempt. */
  readonly repeatable: boolean;
  readonly options?: CallOptions | undefined;
  /** The caller can ask for less, so an `OversizedResponse` is thrown at once. */
  readonly canShrink?: boolean;
  /** Removes from the response's JSON what is not worth parsing. */
  readonly shorten?: ((json: string) => string) | undefined;
};

export type Exchange = {
  readonly servers: Servers;
  readonly clock: Clock;
  readonly attemptTimeout: AttemptTimeout;
  readonly answerTimeoutMs?: number | undefined;
  readonly retryAfterMaxSeconds?: number | undefined;
  /** Called when the credentials were rejected. True if there are others now. */
  readonly renewCredentials?: (() => boolean | Promise<boolean>) | undefined;
  /** User agent and authorization; a function because the token may be rotated. */
  readonly headers: () => HttpHeaders;
  readonly repeated?: HttpClientRequest["repeated"];
};

/** Retries until a server responds, and reads the whole response. */
export async function callJson(exchange: Exchange, call: Call): Promise<ApiOutcome<unknown>> {
  return await withRetries(exchange, call, async (server, timeoutMs) => {
    const response = await server.origin.request(requestOf(exchange, server, call, timeoutMs));
    const body = await readWhole(exchange, response, { timeoutMs, shorten: call.shorten });
    exchange.servers.answered(server);
    if (response.status >= 200 && response.status < 300) return { ok: true, object: body };
    return { ok: false, status: failureOf(response.status, body, response.headers["retry-after"]) };
  });
}

/** Retries until a server responds with a stream. An error response is read in full. */
export async function openStream(exchange: Exchange, call: Call): Promise<ApiOutcome<HttpClientResponse>> {
  return await withRetries(exchange, call, async (server, timeoutMs) => {
    const response = await server.origin.request(requestOf(exchange, server, call, timeoutMs));
    exchange.servers.answered(server);
    if (response.status === 200) return { ok: true, object: exchange.servers.streams(server, response) };
    const body = await readWhole(exchange, response, { timeoutMs });
    return { ok: false, status: failureOf(response.status, body, response.headers["retry-after"]) };
  });
}

/** A response that stalls part-way counts as no response. */
async function readWhole(
  { clock }: Exchange,
  response: HttpClientResponse,
  { timeoutMs, shorten }: Pick<Call, "shorten"> & { readonly timeoutMs: number },
): Promise<unknown> {
  let late = false;
  const timer = clock.after(timeoutMs, () => {
    late = true;
    response.cancel();
  });
  try {
    const body = await readJson(response, shorten);
    if (!late) return body;
  } catch (error) {
    response.cancel();
    if (!late) throw error;
  } finally {
    timer.cancel();
  }
  throw new OversizedResponse("net.timeout", `the response was not complete after ${timeoutMs} ms`, {
    retryable: true,
  });
}

async function withRetries<T>(
  exchange: Exchange,
  call: Call,
  attempt: (server: Server, timeoutMs: number) => Promise<ApiOutcome<T>>,
): Promise<ApiOutcome<T>> {
  const { clock, attemptTimeout } = exchange;
  const isWrite = call.method !== "GET";
  const slowdown = attemptTimeout.ms(clock.monoMs()) / attemptTimeoutMs;
  const deadline = clock.monoMs() + (call.options?.timeoutMs ?? callTimeoutMs * slowdown);
  const answerTimeoutMs = call.options?.timeoutMs === undefined ? exchange.answerTimeoutMs : undefined;
  let pauseMs = retryBaseMs;
  let last: unknown;
  /** An earlier attempt of this write may have been applied, or may still be. */
  let isInDoubt = false;
  const givenUp = (why: string): AppError => (isInDoubt ? uncertain : unreachable)(call, why, last);
  for (;;) {
    for (const server of exchange.servers.order()) {
      const sentMs = clock.monoMs();
      const leftMs = deadline - sentMs;
      if (leftMs <= 0) break;
      if (call.options?.authority?.holds() === false) throw givenUp("the sender is no longer the leader");
      const wholeAttemptMs = attemptTimeout.ms(sentMs);
      const timeoutMs = answerTimeoutMs ?? Math.min(Math.ceil(leftMs), wholeAttemptMs);
      let outcome: ApiOutcome<T>;
      try {
        outcome = await attempt(server, timeoutMs);
        if (!outcome.ok && outcome.status.code === 401 && (await exchange.renewCredentials?.()) === true)
          outcome = await attempt(server, timeoutMs);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        const isWorthLess = call.canShrink === true && error instanceof OversizedResponse;
        if (isWorthLess && error.code !== "net.timeout") throw error;
        last = error;
        const isSilent = error.code === "net.timeout" && timeoutMs === wholeAttemptMs;
        if (isSilent && isWrite) attemptTimeout.writeTimedOut(timeoutMs, clock.monoMs());
        exchange.servers.failed(server, isSilent);
        // The server may have stalled instead, so the smaller request goes to the next one.
        if (isWorthLess) throw error;
        isInDoubt ||= isWrite && error.code !== "net.unreachable";
        if (isInDoubt && !call.repeatable) throw givenUp(error.message);
        continue;
      }
      if (outcome.ok) {
        if (isWrite) attemptTimeout.writeSucceeded(clock.monoMs() - sentMs, clock.monoMs());
        return outcome;
      }
      const mayBeApplied = isWrite && outcome.status.code >= 500 && outcome.status.code !== 503;
      const isFinal = call.options?.isRejectionFinal === true || (mayBeApplied && !call.repeatable);
      const waitMs = isFinal ? undefined : retryDelayOf(outcome.status, exchange);
      if (waitMs === undefined || clock.monoMs() + waitMs >= deadline) {
        if (isInDoubt) throw givenUp(`a later attempt was rejected: ${outcome.status.message}`);
        return outcome;
      }
      isInDoubt ||= mayBeApplied;
      pauseMs = Math.max(pauseMs, waitMs);
    }
    if (clock.monoMs() + pauseMs >= deadline) break;
    await sleep(clock, pauseMs);
    pauseMs = nextBackoffMs(pauseMs, retryBaseMs, retryMaxMs);
  }
  const why = last instanceof AppError ? last.message : "no server answered in time";
  throw givenUp(`no API server answered (${why})`);
}

function uncertain({ method, target }: Call, why: string, cause: unknown): AppError {
  return new AppError("api.uncertain", `${method} ${target} may or may not have taken effect: ${why}`, { cause });
}

function unreachable({ method, target }: Call, why: string, cause: unknown): AppError {
  return new AppError("api.unreachable", `${method} ${target}: ${why}`, { retryable: true, cause });
}

/** The delay that the server requested before a retry; undefined if the response is final. */
function retryDelayOf({ code, retryAfterSeconds }: ApiFailure, exchange: Exchange): number | undefined {
  if (code !== 429 && !(code >= 500 && retryAfterSeconds !== undefined)) return undefined;
  return Math.min(retryAfterSeconds ?? 0, exchange.retryAfterMaxSeconds ?? retryAfterMaxSeconds) * 1000;
}

function requestOf(exchange: Exchange, server: Server, call: Call, timeoutMs: number): HttpClientRequest {
  const { cause, authority } = call.options ?? {};
  return {
    method: call.method,
    target: `${server.path}${call.target}`,
    timeoutMs,
    headers: {
      ...exchange.headers(),
      accept: "application/json",
      ...(authority === undefined ? {} : { "keelson-fence": authority.fence }),
      ...(call.contentType === undefined ? {} : { "content-type": call.contentType }),
      ...(cause?.traceparent === undefined || cause.traceparent === "" ? {} : { traceparent: cause.traceparent }),
      ...(cause?.parentRevision === undefined ? {} : { "keelson-parent-revision": String(cause.parentRevision) }),
      ...(cause?.why === undefined || cause.why === "" ? {} : { "keelson-why": headerText(cause.why) }),
    },
    ...(exchange.repeated === undefined ? {} : { repeated: exchange.repeated }),
    ...(call.body === undefined ? {} : { body: call.body }),
  };
}

/** Headers are ASCII. */
function headerText(text: string): string {
  return encodeURIComponent(text.slice(0, reasonLengthMax).toWellFormed());
}

function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.after(delayMs, resolve));
}
