// Arithmetic over the cluster's address ranges. A dual-stack cluster has two of each kind, separated by a comma.
import { addressToNumber, ipFamily, numberToAddress } from "@keelson/api";
import type { ClusterSettings, MachineSettings } from "./machine-settings.ts";

/** The address at `offset` from the start of `cidr`, or of the first of two. */
export function addressIn(cidr: string, offset: number): string {
  const [base = ""] = cidr.split("/");
  return numberToAddress(addressToNumber(base) + BigInt(offset), ipFamily(base) ?? 4);
}

/** The ClusterIP of the Service `kubernetes`. */
export function firstAddress(serviceSubnet: string): string {
  return addressIn(serviceSubnet, 1);
}

/** The ClusterIP of the Service `kube-dns`. */
export function dnsAddress(serviceSubnet: string): string {
  return addressIn(serviceSubnet, 10);
}

export function isDualStack({ podSubnet }: ClusterSettings): boolean {
  return podSubnet.includes(",");
}

/** The addresses of the machine's Node, the one of the cluster's primary family first. */
export function nodeIps({ address, ipv6Address, cluster }: MachineSettings): readonly [string, ...string[]] {
  if (ipv6Address === undefined || !isDualStack(cluster)) return [address];
  return firstAddress(cluster.serviceSubnet).includes(":") ? [ipv6Address, address] : [address, ipv6Address];
}
