// Serves a changing set of plain HTTP ports, for load balancers, probes and Prometheus. A port that is in use is
// retried, and does not stop the proxy.
import { AppError, messageOf, utf8 } from "@keelson/base";
import type { Clock, HttpListener, HttpRequest, HttpServer, Logger, Scope } from "@keelson/ports";
import { listenRetryMs } from "./limits.ts";

export type Answer = {
  readonly status: number;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
};

/** Answers a GET of `path`. */
export type Responder = (
  path: string,
  request: Pick<HttpRequest, "headers" | "query" | "remoteAddress">,
) => Answer | Promise<Answer>;

export type HttpPortsWorld = { readonly httpServer: HttpServer; readonly clock: Clock; readonly logger: Logger };

export class HttpPorts {
  readonly #server: HttpServer;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #open = new Map<string, HttpListener>();
  /** Addresses whose failure has been logged. */
  readonly #failed = new Set<string>();
  #wanted: ReadonlyMap<string, Responder> = new Map();
  #wake: () => void = () => undefined;

  constructor({ httpServer, clock, logger }: HttpPortsWorld) {
    this.#server = httpServer;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Serves exactly these addresses (`host:port`) from now on. */
  set(wanted: ReadonlyMap<string, Responder>): void {
    this.#wanted = wanted;
    this.#wake();
  }

  async run(scope: Scope): Promise<void> {
    scope.onStop(() => this.#wake());
    while (!scope.stopped) {
      const changed = new Promise<void>((resolve) => (this.#wake = resolve));
      const again = (await this.#arrange()) ? undefined : this.#clock.after(listenRetryMs, () => this.#wake());
      if (!scope.stopped) await changed;
      again?.cancel();
    }
    for (const listener of this.#open.values()) await listener.close(0);
  }

  /** False when a port could not be opened. */
  async #arrange(): Promise<boolean> {
    for (const [address, listener] of this.#open) {
      if (this.#wanted.has(address)) continue;
      this.#open.delete(address);
      await listener.close(0);
    }
    let isComplete = true;
    for (const address of this.#wanted.keys())
      if (!this.#open.has(address) && !(await this.#listen(address))) isComplete = false;
    return isComplete;
  }

  async #listen(address: string): Promise<boolean> {
    try {
      const listener = await this.#server.listen({ address, tls: undefined }, async (request, response) => {
        const responder = this.#wanted.get(address);
        const { status, body, headers }: Answer =
          request.method !== "GET" || responder === undefined
            ? { status: 405, body: "method not allowed\n" }
            : await responder(request.path, request);
        response.head(status, { "content-type": "text/plain; charset=utf-8", ...headers });
        response.end(utf8(body));
      });
      this.#open.set(address, listener);
      this.#failed.delete(address);
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (!this.#failed.has(address))
        this.#logger.log("warn", "failed to listen on a port", { reason: messageOf(error) });
      this.#failed.add(address);
      return false;
    }
  }
}
