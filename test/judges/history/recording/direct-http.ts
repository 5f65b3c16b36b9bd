// An HTTP client that calls a handler in this process, with a line that a test can cut, slow down or answer itself.
import { AppError, utf8 } from "@keelson/base";
import type {
  Clock,
  HttpClient,
  HttpClientRequest,
  HttpClientResponse,
  HttpHandler,
  HttpRequest,
} from "@keelson/ports";

export class DirectHttp implements HttpClient {
  /** While it is set, nothing connects. */
  isDown = false;
  /** Answers in place of the handler. */
  intercept: (request: HttpClientRequest) => { readonly code: number; readonly retryAfter?: number } | undefined = () =>
    undefined;
  /** How long each piece of a response takes. */
  delayOf: (request: HttpClientRequest) => number = () => 0;
  handler: HttpHandler;
  readonly #clock: Clock;
  readonly #user: HttpRequest["clientCertificate"];
  readonly #open = new Set<() => void>();

  constructor(handler: HttpHandler, clock: Clock, user?: HttpRequest["clientCertificate"]) {
    this.handler = handler;
    this.#clock = clock;
    this.#user = user;
  }

  origin(): ReturnType<HttpClient["origin"]> {
    return {
      request: (request) => this.#request(request),
      upgrade: () => Promise.reject(lost()),
      close: () => undefined,
    };
  }

  /** Breaks the open responses. */
  cut(): void {
    for (const breakIt of this.#open) breakIt();
  }

  #request(request: HttpClientRequest): Promise<HttpClientResponse> {
    if (this.isDown) return Promise.reject(new AppError("net.unreachable", "connection refused", { retryable: true }));
    const { promise, resolve } = Promise.withResolvers<HttpClientResponse>();
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const writer = writable.getWriter();
    const onClose: (() => void)[] = [];
    let [isClosed, dueMs] = [false, 0];
    const later = (step: () => Promise<void>): void => {
      const run = (): void => void (isClosed || step().catch(() => undefined));
      const nowMs = this.#clock.monoMs();
      dueMs = Math.max(dueMs, nowMs + this.delayOf(request));
      if (dueMs > nowMs) this.#clock.after((dueMs += 0.01) - nowMs, run);
      else run();
    };
    const close = (): void => {
      this.#open.delete(close);
      isClosed = true;
      for (const callback of onClose.splice(0)) callback();
      writer.abort(lost()).catch(() => undefined);
    };
    this.#open.add(close);
    const write = (bytes: Uint8Array): boolean => (later(() => writer.write(bytes)), true);
    const response = {
      head: (status: number, headers: Record<string, string>) =>
        resolve({ status, headers, body: readable, cancel: close }),
      write,
      drained: async () => undefined,
      end: (bytes?: Uint8Array) => {
        if (bytes !== undefined) write(bytes);
        later(() => (this.#open.delete(close), writer.close()));
      },
      get closed() {
        return isClosed;
      },
      onClose: (callback: () => void) => void onClose.push(callback),
    };
    const own = this.intercept(request);
    if (own === undefined) void this.handler(this.#incoming(request), response);
    else {
      response.head(own.code, {
        "content-type": "application/json",
        ...(own.retryAfter && { "retry-after": `${own.retryAfter}` }),
      });
      response.end(utf8("{}"));
    }
    return promise;
  }

  #incoming({ method, target, headers = {}, body = new Uint8Array() }: HttpClientRequest): HttpRequest {
    const [path = "", query = ""] = target.split("?");
    async function* pieces(): AsyncIterable<Uint8Array> {
      yield body;
    }
    return {
      method,
      path,
      query,
      headers,
      remoteAddress: "127.0.0.1",
      clientCertificate: this.#user,
      body: async () => body,
      pieces,
    };
  }
}

function lost(): AppError {
  return new AppError("net.disconnected", "connection reset", { retryable: true });
}
