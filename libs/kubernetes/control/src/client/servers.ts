// Chooses the API server for the next request. The client sticks to one server while it responds, so that it reads its
// own writes from one watch cache. An unreachable server is briefly tried last.
import type { ClientTls, Clock, HttpClient, HttpClientResponse, HttpOrigin, ProxyChoice } from "@keelson/ports";
import { advisingOnRejection } from "./identity.ts";
import type { ClientConfig } from "./kubeconfig.ts";
import { serverCooldownMs } from "./limits.ts";

export type Server = {
  readonly url: string;
  /** Path prefix, for a server behind a proxy such as `https://proxy/clusters/a`. */
  readonly path: string;
  readonly origin: HttpOrigin;
};

export interface Servers {
  /** All servers, in the order in which to try them. */
  order(): readonly Server[];
  answered(server: Server): void;
  /** `silent` means that the request timed out. The server's open streams are then closed, to reconnect elsewhere. */
  failed(server: Server, silent: boolean): void;
  /** Wraps a stream so that it is tracked as belonging to the server until it ends. */
  streams(server: Server, stream: HttpClientResponse): HttpClientResponse;
  close(): void;
}

export type ServersOptions = {
  readonly http: HttpClient;
  readonly clock: Clock;
  readonly urls: readonly string[];
  readonly tls: ClientTls | undefined;
  readonly proxy?: ProxyChoice | undefined;
  readonly person?: ClientConfig["person"];
  /** Index of the initially preferred server, modulo the number of servers; spreads clients across them. */
  readonly preferred: number;
};

export function createServers(options: ServersOptions): Servers {
  const servers = options.urls.map((address): Server => {
    const [, url = address, path = ""] = /^(https?:\/\/[^/]+)(\/.*)?$/.exec(address) ?? [];
    return {
      url,
      path: path.replace(/\/+$/, ""),
      origin: openOrigin(url, options),
    };
  });
  const cooldownUntil = new Map<Server, number>();
  const open = new Map(servers.map((server) => [server, new Set<HttpClientResponse>()]));
  let preferred = options.preferred % Math.max(1, servers.length);
  return {
    order: () => {
      const now = options.clock.monoMs();
      const turned = servers.map((_, i) => servers[(preferred + i) % servers.length] as Server);
      const resting = (server: Server): boolean => (cooldownUntil.get(server) ?? 0) > now;
      return [...turned.filter((server) => !resting(server)), ...turned.filter(resting)];
    },
    answered: (server) => {
      cooldownUntil.delete(server);
      preferred = servers.indexOf(server);
    },
    failed: (server, silent) => {
      cooldownUntil.set(server, options.clock.monoMs() + serverCooldownMs);
      if (silent) for (const stream of open.get(server) ?? []) stream.cancel();
    },
    streams: (server, stream) => {
      open.get(server)?.add(stream);
      const forget = (): void => void open.get(server)?.delete(stream);
      return {
        ...stream,
        body: untilEnd(stream.body, forget),
        cancel: () => {
          forget();
          stream.cancel();
        },
      };
    },
    close: () => {
      for (const server of servers) server.origin.close();
    },
  };
}

function openOrigin(url: string, { http, tls, proxy, person }: ServersOptions): HttpOrigin {
  if (person === undefined) return http.origin(url, tls, { proxy });
  const origin = http.origin(url, tls, { proxy, followsRedirects: true, acceptsGzip: person.acceptsGzip });
  return advisingOnRejection(origin, person.loginAdvice);
}

async function* untilEnd(body: AsyncIterable<Uint8Array>, onEnd: () => void): AsyncGenerator<Uint8Array> {
  try {
    yield* body;
  } finally {
    onEnd();
  }
}
