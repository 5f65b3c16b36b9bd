// The certificates of the cluster in a data directory, with the kubeconfig files that embed them.
import { type Layout, layoutOf } from "@keelson/supervisor";
import type { Certificates } from "@keelson/pki";
import { nodeNames } from "./cluster-addresses.ts";
import { type ClusterIdentity, loadIdentity } from "./cluster-file.ts";
import { writeKubeconfigs } from "./credentials.ts";
import { machineNetwork } from "./machines/machine-network.ts";
import { clusterCertificates, ensureClusterPki, type ServingAddresses, simulatedAddresses } from "./cluster-pki.ts";

export function certificatesOf(identity: ClusterIdentity, layout: Layout): Certificates {
  const { options } = identity;
  const all = clusterCertificates(layout.pki, nodeNames(options), servingAddresses(identity));
  return options.storeOnly ? all : { ...all, publish: () => writeKubeconfigs(identity, layout) };
}

/** Throws AppError `control.not-running` where no cluster was ever created. */
export function localCertificates(dataDir: string): Certificates {
  const layout = layoutOf(dataDir);
  return certificatesOf(loadIdentity(layout.clusterFile), layout);
}

export async function ensureCertificates(identity: ClusterIdentity, layout: Layout, nowMs: number): Promise<void> {
  await ensureClusterPki(layout.pki, nodeNames(identity.options), servingAddresses(identity), nowMs);
  certificatesOf(identity, layout).publish?.();
}

/** The addresses that the serving certificates of API servers and kubelets must cover. */
function servingAddresses({ options }: ClusterIdentity): ServingAddresses {
  const hasCloudController = options.cloudProvider === "local";
  if (options.network === undefined) return { ...simulatedAddresses, hasCloudController };
  const { families } = machineNetwork(options.network, options.ipFamilies);
  return {
    hasCloudController,
    apiserver: [families[0].apiServiceAddress, ...families.map(({ gateway }) => gateway)],
    node: (name) => families.map(({ nodeAddress }) => nodeAddress(Number(name.replace("node-", "")))),
  };
}
