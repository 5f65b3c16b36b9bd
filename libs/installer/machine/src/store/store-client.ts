// A store client with retries and true outcomes, for callers that need more than single calls on a channel.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { type ConnectedEtcdClient, createEtcdClient } from "@keelson/etcd-client";
import type { Logger } from "@keelson/ports";
import { clientUrl } from "../listeners.ts";
import type { StoreAccess } from "./store-access.ts";

const silent: Logger = { log: () => undefined, with: () => silent };

/** The caller closes it. */
function storeClient({ hosts, tls }: StoreAccess): ConnectedEtcdClient {
  return createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: hosts.map(clientUrl),
    tls,
    clock: createNodeClock(),
    telemetry: { logger: silent },
  });
}

/** A client for a task that polls. A TLS handshake would cost far more than each poll. */
export class KeptStoreClient {
  readonly #access: () => StoreAccess;
  #store: ConnectedEtcdClient | undefined;

  constructor(access: () => StoreAccess) {
    this.#access = access;
  }

  /** After a failure the next call connects again, with the certificates that are on disk then. */
  async call<T>(use: (store: ConnectedEtcdClient) => Promise<T>): Promise<T> {
    const store = (this.#store ??= storeClient(this.#access()));
    try {
      return await use(store);
    } catch (error) {
      if (this.#store === store) this.close();
      throw error;
    }
  }

  close(): void {
    this.#store?.close();
    this.#store = undefined;
  }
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
