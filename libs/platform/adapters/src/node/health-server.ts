// Serves `/livez`, `/readyz`, `/metrics` and `/metrics/slis` over plain HTTP, for probes and Prometheus, and `/lifeline`, a response
// that stays open as long as the process lives. Clients on loopback also get /statusz, /flagz and /configz.
// With a password, those pages and `/metrics` need it, because metrics can name objects.
import { createHash, timingSafeEqual } from "node:crypto";
import type { ServerResponse } from "node:http";
import { AppError, messageOf } from "@keelson/base";
import type { Telemetry } from "@keelson/ports";
import { healthCheckMetrics, isLoopbackClient, type ZPages } from "@keelson/process";
import { keepAliveTimeoutMs } from "../http/limits.ts";
import { createServer } from "../http/node-http.ts";

/** The lifeline's path. It sends the boot id and, with `?beats`, heartbeats. */
export const lifelinePath = "/lifeline";

const otherPaths = ["/healthz", "/livez", "/metrics", "/readyz"];
const openPaths: ReadonlySet<string> = new Set(["/readyz", "/metrics/slis", lifelinePath]);

/** The lifeline clients that asked for heartbeats. */
export class LifelineFollowers {
  readonly #open = new Set<ServerResponse>();

  add(response: ServerResponse): void {
    this.#open.add(response);
    response.once("close", () => this.#open.delete(response));
  }

  /** Returns how many there are. */
  beat(patienceMs: number): number {
    for (const response of this.#open) response.write(`${patienceMs}\n`);
    return this.#open.size;
  }
}

export type HealthPages = {
  readonly zPages?: ZPages | undefined;
  /** The Authorization header that everything but the health checks and the lifeline needs. */
  readonly authorization?: string | undefined;
};

/**
 * Listens on `address` (host:port). `notReady` gives the reasons why /readyz fails; `boot` is the id that /lifeline
 * sends.
 */
export async function serveHealth(
  address: string,
  telemetry: Telemetry,
  notReady: () => readonly string[],
  boot?: string,
  followers?: LifelineFollowers,
  { zPages, authorization }: HealthPages = {},
): Promise<void> {
  const server = createServer(
    { requestTimeout: 5_000, headersTimeout: 5_000, keepAliveTimeout: keepAliveTimeoutMs },
    (request, response) => {
      const [path, query] = request.url?.split("?") ?? [];
      const reply = (status: number, body: string): void => {
        response.writeHead(status, { "content-type": "text/plain; charset=utf-8" }).end(body);
      };
      if (request.method !== "GET") reply(405, "method not allowed\n");
      else if (path === "/livez" || path === "/healthz") reply(200, "ok");
      else if (!openPaths.has(path ?? "") && !isAuthorized(request.headers.authorization, authorization))
        response.writeHead(401, { "www-authenticate": 'Basic realm="keelson"' }).end("unauthorized\n");
      else if (path === "/metrics") reply(200, telemetry.metrics.expose());
      else if (path === "/metrics/slis") {
        const isReady = notReady().length === 0;
        reply(
          200,
          healthCheckMetrics([
            { name: "ping", type: "livez", ok: true },
            { name: "ready", type: "readyz", ok: isReady },
          ]),
        );
      } else if (path === "/readyz") {
        const reasons = notReady();
        reply(reasons.length === 0 ? 200 : 503, reasons.length === 0 ? "ok" : `${reasons.join("\n")}\n`);
      } else if (path === lifelinePath && boot !== undefined) {
        response.writeHead(200, { "content-type": "text/plain; charset=utf-8" });
        response.write(`${boot}\n`);
        if (query === "beats") followers?.add(response);
      } else {
        const isLocal = isLoopbackClient(request.socket.remoteAddress);
        const page = isLocal ? zPages?.({ path: path ?? "", accept: request.headers.accept, otherPaths }) : undefined;
        if (page === undefined) reply(404, "not found\n");
        else response.writeHead(page.status, page.headers).end(page.body);
      }
    },
  );
  const [host, port] = splitAddress(address);
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) =>
      reject(new AppError("net.address-in-use", `cannot listen on ${address}: ${messageOf(error)}`, { cause: error })),
    );
    server.listen(port, host, resolve);
  });
  server.unref();
}

function isAuthorized(given: string | undefined, expected: string | undefined): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
  return expected === undefined || timingSafeEqual(digest(given ?? ""), digest(expected));
}

/** Splits `host:port`, `[v6]:port` or `:port`. */
export function splitAddress(address: string): [host: string, port: number] {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  return [host === "" ? "0.0.0.0" : host, Number(address.slice(colon + 1))];
}
