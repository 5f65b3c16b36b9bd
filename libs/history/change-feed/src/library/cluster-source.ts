// The change feed of an API server, over Node's HTTP client.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { toHeaderValue } from "@keelson/base";
import { ApiTransport, type ClientConfig } from "@keelson/control";
import type { FeedSelection } from "../events.ts";
import { apiSource, type FeedSource } from "../follow.ts";

/** A server that is indexing its history answers within this time. */
const timeoutMs = 30_000;

export type ClusterSourceOptions = {
  readonly selection: FeedSelection;
  readonly onWarning: (message: string) => void;
  /** A user to impersonate. */
  readonly as?: string | undefined;
};

/** `loadConfig` is called for each connection, which takes up renewed tokens and certificates. */
export function clusterSource(
  loadConfig: () => ClientConfig,
  { selection, onWarning, as }: ClusterSourceOptions,
): FeedSource {
  const clock = createNodeClock();
  const headers = {
    "user-agent": `keelson/${productVersion}`,
    ...(as !== undefined && { "impersonate-user": toHeaderValue(as) }),
  };
  const options = { http: createNodeHttpClient(), clock, headers, timeoutMs };
  let connections = 0;
  const connect = (): ApiTransport => {
    const config = loadConfig();
    // Each connection tries another server first, since one that is cut off from the store still accepts requests.
    const first = connections++ % config.servers.length;
    const servers = [...config.servers.slice(first), ...config.servers.slice(0, first)];
    const turned = {
      ...config,
      servers,
      // It changes when it is renewed after a rejection.
      get token() {
        return config.token;
      },
    };
    return new ApiTransport(turned, options);
  };
  return apiSource(connect, { selection, clock, onWarning });
}
