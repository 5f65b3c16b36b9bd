// This machine's member of the store.
import { render, storeSpec } from "@keelson/components";
import { kubeadmLayout } from "@keelson/pki";
import type { ProcessSpec } from "@keelson/supervisor";
import { unmountedDiskProblem } from "../data-directory/data-mounts.ts";
import { type InitialCluster, initialClusterOf, lostStoreProblem } from "../data-directory/store-start.ts";
import { AddressBook, peerAddressesFile } from "../discovery/address-book.ts";
import type { MachineFiles } from "../files.ts";
import { clientUrl, isLoopback, machinePorts, peerUrl } from "../listeners.ts";
import { machinePki } from "../pki/shared-keys.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { eventLogAccess, instanceOf, type MachineInput } from "./home.ts";

export function storeMember(input: MachineInput): ProcessSpec {
  const { files, settings } = input;
  const { name, address, cluster } = settings;
  const pki = machinePki(files);
  const initial = currentInitialCluster(files, settings);
  const spec = storeSpec(instanceOf(input, "store", machinePorts.storeMetrics), {
    memberName: name,
    dataDir: files.layout.data("store"),
    clientUrl: clientUrl(address),
    listenClientUrls: (isLoopback(address) ? [address] : ["127.0.0.1", address]).map(clientUrl),
    peerUrl: peerUrl(address),
    initialCluster: { ...initial, token: cluster.storeToken },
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
  // The member's directory can be erased, and the other members can change, while the agent runs.
  return {
    ...spec,
    mayStart: () =>
      (unmountedDiskProblem(files) ?? lostStoreProblem(files, currentInitialCluster(files, settings))) === undefined,
    argsAtStart: (args) => {
      const outdated = flagsOf(initial);
      const current = flagsOf(currentInitialCluster(files, settings));
      return args.map((word) => current[outdated.indexOf(word)] ?? word);
    },
  };
}

function flagsOf({ members, state }: InitialCluster): readonly string[] {
  return render({ "initial-cluster": members, "initial-cluster-state": state });
}

export function currentInitialCluster(files: MachineFiles, settings: MachineSettings): InitialCluster {
  return initialClusterOf(files, settings, new AddressBook(peerAddressesFile(files)).entries);
}
