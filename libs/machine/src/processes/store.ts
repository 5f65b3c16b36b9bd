// This machine's member of the store.
import { ownProcess, render } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import { peerAddressesFile } from "../agent/neighbours.ts";
import { isLoopback, machinePorts, ownAddress } from "../ports.ts";
import { peerCommonName } from "../pki/machine-certificates.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { eventLogFlags, homeOf, type MachineInput } from "./home.ts";

/** A young generation that fits what a busy store allocates per batch: fewer collections, fewer promotions. */
const heapFlag = "--max-semi-space-size=32";
/** A member's disk for history, however long it is asked for. */
const historyBytesMax = 1 << 30;

export function peerUrl(address: string): string {
  return `https://${address}:${machinePorts.storePeer}`;
}

export function clientUrl(address: string): string {
  return `https://${address}:${machinePorts.storeClient}`;
}

export function storeMember(input: MachineInput): ProcessSpec {
  const { files, settings } = input;
  const { name, address, cluster, store } = settings;
  const { pki, layout } = files;
  const flags = {
    name,
    "data-dir": layout.data("store"),
    "listen-client-urls": clientUrls(settings).join(","),
    "advertise-client-urls": clientUrl(address),
    "listen-peer-urls": peerUrl(address),
    "initial-advertise-peer-urls": peerUrl(address),
    "initial-cluster": store?.initialCluster ?? `${name}=${peerUrl(address)}`,
    "initial-cluster-state": store?.state ?? "new",
    "initial-cluster-token": cluster.storeToken,
    "listen-metrics-urls": `http://${ownAddress(address)}:${machinePorts.storeMetrics}`,
    // A member that joins votes when it has everything, so that no moment is weaker than the one before.
    "auto-promote": "true",
    "auto-compaction-retention": `${cluster.historyMs}ms`,
    "auto-compaction-bytes": String(historyBytesMax),
    "cert-file": pki("etcd/server.crt"),
    "key-file": pki("etcd/server.key"),
    "trusted-ca-file": pki("etcd/ca.crt"),
    "client-cert-auth": "true",
    "peer-cert-file": pki("etcd/peer.crt"),
    "peer-key-file": pki("etcd/peer.key"),
    "peer-trusted-ca-file": pki("etcd/ca.crt"),
    "peer-client-cert-auth": "true",
    "peer-cert-allowed-cn": peerCommonName,
    ...eventLogFlags(input, "store"),
    // Machines come and go; what a follower missed the store has, and one quorum is enough to keep alive.
    "event-log-capture": "false",
    "peer-addresses-file": peerAddressesFile(files),
  };
  return ownProcess(homeOf(input), {
    name: "store",
    kind: "store",
    stage: 0,
    service: "store",
    nodeFlags: [heapFlag],
    flags: render(flags),
    address: clientUrl(address),
    host: ownAddress(address),
    healthPort: machinePorts.storeMetrics,
    ownHealth: true,
  });
}

function clientUrls({ address }: MachineSettings): readonly string[] {
  return isLoopback(address) ? [clientUrl(address)] : [clientUrl("127.0.0.1"), clientUrl(address)];
}
