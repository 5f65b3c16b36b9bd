// The GET requests of one examination. Each has a time limit that includes its body, and a failure is a value, because
// an examination goes on without what it cannot read.
import { isJsonObject, type JsonObject, textAt } from "@keelson/api";
import { AppError, concatBytes, text } from "@keelson/base";
import { ApiError, type ApiTransport, readResponse } from "@keelson/control";
import type { Clock, HttpClientResponse } from "@keelson/ports";
import { answerMsMax, clockSkewMsMax, throttledAttemptsMax, throttledWaitMsMax } from "./limits.ts";

/** A request that gave no result. `status` is 0 if no whole response arrived. */
export type Failure = { readonly ok: false; readonly status: number; readonly message: string };

/** The result of a request. */
export type Answer<Body> = { readonly ok: true; readonly body: Body } | Failure;

/** What an examination needs to reach a cluster. */
export type Access = { readonly api: Pick<ApiTransport, "request">; readonly clock: Clock };

type Options = { readonly accept?: string | undefined; readonly timeoutMs?: number | undefined };

/** Sends requests, and learns the server's time from them. Its methods throw ApiError if the credentials are rejected. */
export class Requests {
  readonly clock: Clock;
  readonly #api: Access["api"];
  #skewMs: number | undefined;

  constructor({ api, clock }: Access) {
    this.#api = api;
    this.clock = clock;
  }

  /** The server's time. By a laptop's clock that is a minute ahead, every Lease would have expired. */
  nowMs(): number {
    return this.clock.wallMs() + (this.#skewMs ?? 0);
  }

  /** Gets a JSON document. */
  json(target: string, options: Options = {}): Promise<Answer<JsonObject>> {
    return this.#get(target, options, async ({ body }) => parseObject(text(concatBytes(await Array.fromAsync(body)))));
  }

  /** Gets a text, and discards what follows its first `bytesMax` bytes. */
  text(target: string, options: Options & { readonly bytesMax: number }): Promise<Answer<string>> {
    return this.#get(target, { accept: "application/json, */*", ...options }, async ({ body }) => {
      const chunks: Uint8Array[] = [];
      let length = 0;
      for await (const chunk of body) {
        chunks.push(chunk);
        length += chunk.length;
        if (length >= options.bytesMax) break;
      }
      return text(concatBytes(chunks).subarray(0, options.bytesMax));
    });
  }

  async #get<Body>(
    target: string,
    options: Options,
    read: (response: HttpClientResponse) => Promise<Body>,
  ): Promise<Answer<Body>> {
    for (let attempt = 1; ; attempt++) {
      const { waitMs, ...answer } = await this.#attempt(target, options, read);
      if (!answer.ok && answer.status === 401) throw errorOf(answer);
      if (waitMs === undefined || attempt === throttledAttemptsMax) return answer;
      await new Promise<void>((resolve) => void this.clock.after(waitMs, resolve));
    }
  }

  /** `waitMs` is set if the server asks for the request to be sent again later. */
  async #attempt<Body>(
    target: string,
    { accept = "application/json", timeoutMs = answerMsMax }: Options,
    read: (response: HttpClientResponse) => Promise<Body>,
  ): Promise<Answer<Body> & { readonly waitMs?: number }> {
    const late: Failure = { ok: false, status: 0, message: `no answer within ${timeoutMs / 1000} s` };
    let response: HttpClientResponse | undefined;
    let isLate = false;
    const timer = this.clock.after(timeoutMs, () => {
      isLate = true;
      response?.cancel();
    });
    try {
      response = await this.#api.request({ method: "GET", target, headers: { accept }, timeoutMs });
      if (isLate) return late;
      this.#learnTime(response.headers["date"]);
      if (response.status === 200) {
        const body = await read(response);
        // A cancelled body ends without an error, and would pass for a whole one.
        return isLate ? late : { ok: true, body };
      }
      const { code: status, body } = await readResponse(response);
      const failure: Failure = { ok: false, status, message: textAt(body, "message") || `status ${status}` };
      const waitMs = Math.min((Number(response.headers["retry-after"]) || 1) * 1000, throttledWaitMsMax);
      return status === 429 ? { ...failure, waitMs } : failure;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return isLate ? late : { ok: false, status: 0, message: error.message };
    } finally {
      timer.cancel();
      response?.cancel();
    }
  }

  #learnTime(date: string | undefined): void {
    const skewMs = Date.parse(date ?? "") - this.clock.wallMs();
    if (!Number.isNaN(skewMs)) this.#skewMs ??= Math.abs(skewMs) > clockSkewMsMax ? skewMs : 0;
  }
}

/**
 * The rules need no integer beyond 2^53. The parser that keeps those exact is several times slower on any page in which 16
 * digits follow a colon, as they do in some digest of most large pages.
 */
function parseObject(json: string): JsonObject {
  try {
    const parsed: unknown = JSON.parse(json);
    return isJsonObject(parsed) ? parsed : {};
  } catch (error) {
    throw new AppError("api.malformed", "the API server sent malformed JSON", { cause: error });
  }
}

/** The error for a failure without which an examination cannot go on. */
export function errorOf({ status, message }: Failure): AppError {
  if (status === 0) return new AppError("api.unreachable", message, { retryable: true });
  return new ApiError({ code: status, body: { message } });
}
