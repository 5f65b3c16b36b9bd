// Decides whether the names and addresses in a kubelet's serving certificate belong to its node. The cluster CA signs
// the certificate, so every client of the cluster would trust its holder under any of them.
import {
  ipFamily,
  isCidr,
  isSameAddress,
  isStrictlyWithin,
  type Node,
  type ObjectView,
  parseYaml,
  resources,
  specialRangeOf,
} from "@keelson/api";
import type { CertificateRequest } from "@keelson/ports";

export const apiEndpointsKey = "default/kubernetes";
export const clusterConfigKey = "kube-system/kubeadm-config";

type Taken = {
  /** Addresses, and lower-case names that may start with a wildcard. */
  readonly hosts: readonly string[];
  readonly subnets: readonly string[];
  readonly dnsDomain: string;
  /** Several machines on one host have their addresses in 127.0.0.0/8. */
  readonly isOnLoopback: boolean;
};

/** The first name or address that does not belong exclusively to the node; undefined if all do. */
export function foreignHost(request: CertificateRequest, node: Node, view: ObjectView): string | undefined {
  const own = node.metadata.name ?? "";
  const reported = hostsOf(node);
  const taken = reservedByOthers(own, view);
  if (taken === undefined) return request.dnsNames[0] ?? request.addresses[0];
  const isOwnName = (name: string): boolean =>
    reported.includes(name) && (name === own || name.startsWith(`${own}.`)) && isFreeName(name, taken);
  const isOwnAddress = (address: string): boolean =>
    reported.some((one) => isSameAddress(one, address)) && isFreeAddress(address, taken);
  return request.dnsNames.find((name) => !isOwnName(name)) ?? request.addresses.find((one) => !isOwnAddress(one));
}

function isFreeName(name: string, { hosts, dnsDomain }: Taken): boolean {
  // No wildcard, capital letter or trailing dot, and nothing that a client could read as an address.
  if (!/^[a-z0-9-]+(\.[a-z0-9-]+)*$/.test(name) || /^[\d.]+$/.test(name)) return false;
  if (/^localhost(\.|$)|\.localhost$|^kubernetes(\.default|$)|\.svc(\.|$)/.test(name)) return false;
  if (name.endsWith(`.pod.${dnsDomain}`)) return false;
  return !hosts.includes(name) && !hosts.includes(name.replace(/^[^.]+/, "*"));
}

function isFreeAddress(address: string, { hosts, subnets, isOnLoopback }: Taken): boolean {
  const range = specialRangeOf(address);
  const isMachineOnLoopback = isOnLoopback && range === "loopback" && /^127\.(?!0\.0\.)/.test(address);
  if (range !== undefined && !isMachineOnLoopback) return false;
  const single = `${address}/${ipFamily(address) === 4 ? 32 : 128}`;
  // Clients match an IPv4-mapped address against the IPv4 address.
  if ([...subnets, "::ffff:0:0/96"].some((subnet) => isStrictlyWithin(single, subnet))) return false;
  return !hosts.some((host) => isSameAddress(host, address));
}

/** Undefined when the cluster's configuration cannot be read. */
function reservedByOthers(node: string, view: ObjectView): Taken | undefined {
  const config = clusterConfig(view);
  if (config === undefined) return undefined;
  const { controlPlaneEndpoint = "", apiServer, networking } = config;
  const servers = (view.get(resources.endpoints, apiEndpointsKey)?.subsets ?? []).flatMap(({ addresses = [] }) =>
    addresses.map(({ ip }) => ip),
  );
  const hosts = [
    ...servers,
    ...(apiServer?.certSANs ?? []),
    controlPlaneEndpoint.replace(/:\d+$/, "").replaceAll(/^\[|\]$/g, ""),
    ...view
      .list(resources.nodes)
      .flatMap((other) => (other.metadata.name === node ? [] : [other.metadata.name ?? "", ...hostsOf(other)])),
    ...view
      .list(resources.services)
      .flatMap(({ metadata, spec }) => [`${metadata.name}.${metadata.namespace}`, ...(spec?.clusterIPs ?? [])]),
  ];
  return {
    hosts: hosts.map((host) => host.toLowerCase().replace(/\.$/, "")),
    subnets: [networking?.serviceSubnet, networking?.podSubnet].join(",").split(",").filter(isCidr),
    dnsDomain: networking?.dnsDomain ?? "cluster.local",
    isOnLoopback: servers.length > 0 && servers.every((server) => specialRangeOf(server) === "loopback"),
  };
}

/** The part of kubeadm's ClusterConfiguration that names the control plane. */
type ClusterConfig = {
  readonly controlPlaneEndpoint?: string;
  readonly apiServer?: { readonly certSANs?: readonly string[] };
  readonly networking?: { readonly serviceSubnet?: string; readonly podSubnet?: string; readonly dnsDomain?: string };
};

function clusterConfig(view: ObjectView): ClusterConfig | undefined {
  const parsed = parseYaml(view.get(resources.configmaps, clusterConfigKey)?.data?.["ClusterConfiguration"] ?? "{}");
  if (!parsed.ok) return undefined;
  const config = (parsed.value ?? {}) as ClusterConfig;
  const names: unknown = config.apiServer?.certSANs ?? [];
  const isValid =
    Array.isArray(names) && [config.controlPlaneEndpoint ?? "", ...names].every((one) => typeof one === "string");
  return isValid ? config : undefined;
}

function hostsOf({ status }: Node): readonly string[] {
  return (status?.addresses ?? []).map(({ address }) => address);
}
