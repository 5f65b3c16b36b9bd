// The administrator's client of a local cluster's store.
import { readFileSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { createEtcdClient, type EtcdClient } from "@keelson/etcd-client";
import type { Logger } from "@keelson/ports";
import type { Layout } from "@keelson/supervisor";
import { storeClientUrls } from "./cluster-addresses.ts";
import type { ClusterOptions } from "./options.ts";

const silent: Logger = { log: () => undefined, with: () => silent };

/** It keeps the certificates that it has read now. */
export function storeClient(options: ClusterOptions, layout: Layout): EtcdClient {
  const pem = (name: string): string => readFileSync(layout.pki(name), "utf8");
  return createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: storeClientUrls(options),
    tls: options.insecureStore
      ? undefined
      : { ca: pem("store-ca.crt"), certificate: pem("store-client.crt"), key: pem("store-client.key") },
    clock: createNodeClock(),
    telemetry: { logger: silent },
  });
}
