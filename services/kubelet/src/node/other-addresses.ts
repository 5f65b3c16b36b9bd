// Finds the addresses besides the node's own from which its host may send. Cluster DNS answers only addresses that it knows.
import { canonicalAddress, isStrictlyWithin } from "@keelson/api";

/** The addresses of each interface of the host, with their prefix lengths, such as `192.0.2.7/24`. */
export type InterfaceAddresses = readonly (readonly string[])[];

/**
 * On the interfaces of `nodeIps`: IPv4 addresses of the same subnet, and global IPv6 addresses. Floating IPs and those of load
 * balancers are left out with IPv4, where they have the prefix length 32 and the kernel does not choose them.
 */
export function otherAddressesOf(interfaces: InterfaceAddresses, nodeIps: readonly string[]): readonly string[] {
  const own = nodeIps.map(canonicalAddress);
  const addressOf = (cidr: string): string => canonicalAddress(cidr.replace(/\/\d+$/, ""));
  const mayBeChosen = (cidr: string): boolean =>
    cidr.includes(":")
      ? own.some((ip) => ip.includes(":")) && !/^(fe80:|::1\/)/.test(cidr)
      : !cidr.startsWith("127.") && own.some((ip) => !ip.includes(":") && isStrictlyWithin(`${ip}/32`, cidr));
  return interfaces
    .filter((cidrs) => cidrs.some((cidr) => own.includes(addressOf(cidr))))
    .flatMap((cidrs) => cidrs.filter(mayBeChosen).map(addressOf))
    .filter((address) => !own.includes(address))
    .sort();
}
