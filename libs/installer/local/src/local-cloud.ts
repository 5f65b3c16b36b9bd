// Describes the machines of a local cluster to the cloud controller manager's provider `local`.
import { writeWhole } from "@keelson/adapters/whole-file";
import type { Layout, NodeReport } from "@keelson/supervisor";
import type { ClusterIdentity } from "./cluster-file.ts";
import type { RealNodes } from "./machines/real-nodes.ts";

export function cloudConfigFile(layout: Layout): string {
  return layout.run("cloud-config.json");
}

export type LocalCloud = {
  readonly identity: ClusterIdentity;
  readonly layout: Layout;
  readonly realNodes: RealNodes | undefined;
};

/** Does nothing in a cluster without that provider. */
export function writeCloudConfig({ identity, layout, realNodes }: LocalCloud, nodes: readonly NodeReport[]): void {
  if (identity.options.cloudProvider !== "local") return;
  const machines = nodes.map(({ name, on, address = "127.0.0.1" }) => {
    const ipv6 = realNodes?.machines.find((machine) => machine.name === name)?.network.ipv6;
    return { name, addresses: ipv6 === undefined ? [address] : [address, ipv6.address], isOn: on };
  });
  const network = realNodes && {
    bridge: realNodes.network.bridge,
    loadBalancerRanges: [realNodes.network.cloudLoadBalancerRange],
    loadBalancersFile: layout.data("cloud-load-balancers.json"),
  };
  writeWhole(cloudConfigFile(layout), `${JSON.stringify({ cluster: identity.token, machines, network }, null, 2)}\n`);
}
