// Members of the replicated store.
import type { Layout, ProcessSpec } from "@keelson/supervisor";
import { ownProcess, render } from "@keelson/components";
import { ports } from "../layout.ts";
import { type ClusterOptions, historyBytesMax, historyDefaultMs } from "../options.ts";
import { eventLogFlags, type ComponentInput } from "./contract.ts";

/** A young generation that fits what a busy store allocates per batch: fewer collections, fewer promotions. */
const storeHeapFlag = "--max-semi-space-size=32";

export function storeMember(input: ComponentInput, index: number): ProcessSpec {
  const { layout, identity } = input;
  const { options } = identity;
  const client = `${schemeOf(options)}://127.0.0.1:${ports.storeClient(options, index)}`;
  const peer = (i: number): string => storePeerUrl(options, i);
  const members = Array.from({ length: options.storeMembers }, (_, i) => `store-${i + 1}=${peer(i + 1)}`).join(",");
  const flags = {
    name: `store-${index}`,
    "data-dir": layout.data(`store-${index}`),
    "listen-client-urls": client,
    "advertise-client-urls": client,
    "listen-peer-urls": peer(index),
    "initial-advertise-peer-urls": peer(index),
    "initial-cluster": members,
    "initial-cluster-state": "new",
    "initial-cluster-token": identity.token,
    "listen-metrics-urls": `http://127.0.0.1:${ports.storeMetrics(options, index)}`,
    // People who came for an etcd compact it themselves.
    ...(options.storeOnly
      ? {}
      : {
          "auto-compaction-retention": `${options.historyMs ?? historyDefaultMs}ms`,
          "auto-compaction-bytes": String(historyBytesMax),
        }),
    ...(options.insecureStore ? {} : storeTls(layout)),
    ...eventLogFlags(input, "store"),
  };
  return ownProcess(input, {
    name: `store-${index}`,
    kind: "store",
    stage: 0,
    service: "store",
    nodeFlags: [storeHeapFlag],
    flags: render(flags),
    address: client,
    healthPort: ports.storeMetrics(options, index),
    ownHealth: true,
  });
}

export function storePeerUrl(options: ClusterOptions, index: number): string {
  return `${schemeOf(options)}://127.0.0.1:${ports.storePeer(options, index)}`;
}

function schemeOf({ insecureStore }: ClusterOptions): string {
  return insecureStore ? "http" : "https";
}

function storeTls(layout: Layout): Record<string, string> {
  return {
    "cert-file": layout.pki("store-server.crt"),
    "key-file": layout.pki("store-server.key"),
    "trusted-ca-file": layout.pki("store-ca.crt"),
    "client-cert-auth": "true",
    "peer-cert-file": layout.pki("store-peer.crt"),
    "peer-key-file": layout.pki("store-peer.key"),
    "peer-trusted-ca-file": layout.pki("store-peer-ca.crt"),
    "peer-client-cert-auth": "true",
  };
}
