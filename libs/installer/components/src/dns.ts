// A cluster DNS server. It runs on the host and publishes itself as an endpoint of its Service.
import { joinHostPort } from "@keelson/api";
import type { ProcessSpec } from "@keelson/supervisor";
import { type Instance, serviceProcess } from "./instance.ts";

export type DnsOptions = {
  readonly kubeconfig: string;
  /** Where it listens, and what it advertises. */
  readonly address: string;
  readonly port: number;
  /** The ClusterIP of its Service. */
  readonly serviceAddress: string;
  readonly domain: string;
  /** The pods' ranges, with commas. Without them it knows the pod CIDRs of the Nodes. */
  readonly clusterCidr?: string;
  /** May watch pods, which another network plug-in may give addresses outside those ranges. */
  readonly podsKubeconfig?: string;
  /** The metrics address of the proxy on the same machine, if one runs there. */
  readonly nodeProxyAddress?: string | undefined;
  /** Set where something else adds it to the Service. */
  readonly isUnpublished?: boolean;
};

export function dnsSpec(instance: Instance, options: DnsOptions): ProcessSpec {
  const { kubeconfig, address, port } = options;
  const flags = {
    kubeconfig,
    "listen-address": address,
    port,
    "advertise-address": options.isUnpublished === true ? undefined : address,
    "cluster-dns": options.serviceAddress,
    "cluster-domain": options.domain,
    "cluster-cidr": options.clusterCidr,
    "pods-kubeconfig": options.podsKubeconfig,
    "node-proxy-address": options.nodeProxyAddress,
  };
  return serviceProcess(instance, {
    service: "dns",
    kind: "dns",
    stage: 3,
    flags,
    address: joinHostPort(address, port),
  });
}
