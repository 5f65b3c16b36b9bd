// Connects to the store of a running cluster, for `keelson why` and `keelson at`.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import type { Clock, Logger, TlsMaterial } from "@keelson/ports";
import { type ConnectedEtcdClient, createEtcdClient } from "@keelson/feeds";

const silent: Logger = { log: () => undefined, with: () => silent };

export async function withStore<T>(
  dataDir: string,
  use: (client: ConnectedEtcdClient, clock: Clock) => Promise<T>,
): Promise<T> {
  const { store } = (await askControl(layoutOf(resolve(dataDir)).controlSocket, "GET", "/cluster")) as ClusterReport;
  const clock = createNodeClock();
  const client = createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: store.endpoints,
    tls: tlsOf(store),
    clock,
    telemetry: { logger: silent },
  });
  try {
    return await use(client, clock);
  } finally {
    client.close();
  }
}

/** Undefined for a store that serves without TLS. */
export function tlsOf({ ca, cert, key }: ClusterReport["store"]): TlsMaterial | undefined {
  const pem = (path: string | undefined): string => (path === undefined ? "" : readFileSync(path, "utf8"));
  return ca === undefined ? undefined : { ca: pem(ca), certificate: pem(cert), key: pem(key) };
}
