// A store client with retries and true outcomes, for callers that need more than single calls on a channel.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { type ConnectedEtcdClient, createEtcdClient } from "@keelson/etcd-client";
import type { Logger } from "@keelson/ports";
import { clientUrl } from "../listeners.ts";
import type { StoreAccess } from "./store-access.ts";

const silent: Logger = { log: () => undefined, with: () => silent };

/** The caller closes it. */
export function storeClient({ hosts, tls }: StoreAccess): ConnectedEtcdClient {
  return createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: hosts.map(clientUrl),
    tls,
    clock: createNodeClock(),
    telemetry: { logger: silent },
  });
}

export async function withStoreClient<T>(
  access: StoreAccess,
  use: (store: ConnectedEtcdClient) => Promise<T>,
): Promise<T> {
  const store = storeClient(access);
  try {
    return await use(store);
  } finally {
    store.close();
  }
}
