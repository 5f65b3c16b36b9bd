// Tells a request that failed from one that was answered with no. A failure is retried, and if it lasts, the plan fails: taken for
// a rejection or an absence, it would hide the harm of the write that it concerns. Reads and dry runs are safe to repeat.
import { Readable } from "node:stream";
import { textAt } from "@keelson/api";
import { AppError, backoffMs } from "@keelson/base";
import { ApiError, type ApiResponse, readResponse } from "@keelson/control";
import type { Clock, HttpClientResponse, HttpHeaders } from "@keelson/ports";
import { requestAttemptsMax, requestBackoff } from "../limits.ts";
import type { Send } from "./requests.ts";

/** An API server also uses the codes 429 and 500 for these answers, and only the message tells them from its own failures. */
const answers = /webhook (?:"|for )|disruption ?budget|typed (?:patch|live) object|patch list|merge key/i;

function mayBeFailure(code: number): boolean {
  return code >= 500 || [401, 408, 429].includes(code);
}

/** Returns whether a response says nothing about the object that was asked for. */
export function isFailure({ code, body }: ApiResponse): boolean {
  return mayBeFailure(code) && !answers.test(textAt(body, "message"));
}

/** Returns the response, or throws ApiError if it is a failure. */
export function answered(response: ApiResponse): ApiResponse {
  if (isFailure(response)) throw new ApiError(response);
  return response;
}

/** Reads a path. Throws ApiError for a failure. */
export async function readPath(send: Send, target: string, headers: HttpHeaders = {}): Promise<ApiResponse> {
  return answered(await readResponse(await send({ method: "GET", target, headers })));
}

/** Repeats a request that fails, and returns or throws what the last attempt gave. */
export function withRetries(send: Send, clock: Clock): Send {
  return async (request) => {
    for (let attempt = 1; attempt < requestAttemptsMax; attempt++) {
      // An aggregated API that is down answers its discovery with 503, often for months. No plan waits for that.
      const isDown = ({ status }: HttpClientResponse): boolean =>
        attempt > 1 && status === 503 && /^\/apis\/[^/]+\/[^/]+$/.test(request.target);
      const outcome = await send(request)
        .then(async (response) => (isDown(response) ? response : judged(response)))
        .catch(afterLostConnection);
      if (!("retryAfterMs" in outcome)) return outcome;
      const { firstMs, maxMs } = requestBackoff;
      const ownMs = attempt === 1 ? 0 : backoffMs(attempt - 1, firstMs, maxMs);
      const pauseMs = Math.min(maxMs, Math.max(ownMs, outcome.retryAfterMs));
      if (pauseMs > 0) await new Promise<void>((resolve) => void clock.after(pauseMs, resolve));
    }
    return send(request);
  };
}

type Retry = { readonly retryAfterMs: number };

/** The transport has renewed the credentials before it passes on a 401, so that is final. */
async function judged(response: HttpClientResponse): Promise<HttpClientResponse | Retry> {
  const { status, headers } = response;
  if (!mayBeFailure(status) || status === 401) return response;
  const pieces = await Array.fromAsync(response.body);
  const unread = (): HttpClientResponse => ({ status, headers, body: Readable.from(pieces), cancel: () => undefined });
  if (!isFailure(await readResponse(unread()))) return unread();
  return { retryAfterMs: (Number(headers["retry-after"]) || 0) * 1000 };
}

function afterLostConnection(error: unknown): Retry {
  if (error instanceof AppError && error.code === "net.disconnected") return { retryAfterMs: 0 };
  throw error;
}
