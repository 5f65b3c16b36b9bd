// This machine's member of the store.
import { storeSpec } from "@keelson/components";
import { kubeadmLayout } from "@keelson/pki";
import type { ProcessSpec } from "@keelson/supervisor";
import { peerAddressesFile } from "../discovery/address-book.ts";
import { clientUrl, isLoopback, machinePorts, peerUrl } from "../listeners.ts";
import { machinePki } from "../pki/shared-keys.ts";
import { eventLogAccess, instanceOf, type MachineInput } from "./home.ts";

export function storeMember(input: MachineInput): ProcessSpec {
  const { files, settings } = input;
  const { name, address, cluster, store } = settings;
  const pki = machinePki(files);
  return storeSpec(instanceOf(input, "store", machinePorts.storeMetrics), {
    memberName: name,
    dataDir: files.layout.data("store"),
    clientUrl: clientUrl(address),
    listenClientUrls: (isLoopback(address) ? [address] : ["127.0.0.1", address]).map(clientUrl),
    peerUrl: peerUrl(address),
    initialCluster: {
      members: store?.initialCluster ?? `${name}=${peerUrl(address)}`,
      state: store?.state ?? "new",
      token: cluster.storeToken,
    },
    historyMs: cluster.historyMs,
    historyBytes: cluster.historyBytes,
    historySecretsMs: cluster.historySecretsMs,
    clientTls: pki.tls("store-server"),
    peerTls: { ...pki.tls("store-peer"), allowedCommonName: kubeadmLayout.storePeerCommonName },
    eventLog: eventLogAccess(input, "store"),
    // Only the leader publishes the event log, and a store-only machine has no NATS server.
    avoidsLeadership: settings.role === "store",
    savesMemory: settings.role === "store",
    // During a join the agent promotes it.
    dynamicMembership: {
      peerAddressesFile: peerAddressesFile(files),
      autoPromote: settings.operation?.kind !== "join" && settings.isStandby !== true,
    },
  });
}
