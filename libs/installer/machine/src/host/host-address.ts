// The IPv4 addresses of this host, and the one by which other machines most likely reach it.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { formatCidr, parseCidr } from "@keelson/api";
import { findProgram } from "@keelson/supervisor";
import { isLoopback } from "../listeners.ts";

export type HostAddress = {
  readonly address: string;
  readonly prefixLength: number;
  readonly link: string;
  /** Its preferred lifetime is over. A floating IP is always added that way. */
  readonly isDeprecated: boolean;
};

export type HostNetwork = {
  readonly addresses: readonly HostAddress[];
  /** Links with a default route, the preferred one first. */
  readonly defaultLinks: readonly string[];
};

/** Links that container runtimes, hypervisors and the pod network create. */
const virtualLink = /^(docker|br-|veth|cni|virbr|podman|flannel|keelson)/;

/** Undefined where there is only loopback. Never a floating IP. */
export function hostAddress(): string | undefined {
  return candidateAddresses(readHostNetwork())[0]?.address;
}

/** The addresses that can be a machine's own, those on a link with a default route first. */
export function candidateAddresses({ addresses, defaultLinks }: HostNetwork): readonly HostAddress[] {
  const usable = addresses.filter(
    ({ address, isDeprecated }) => !isDeprecated && !isLoopback(address) && !address.startsWith("169.254."),
  );
  return [
    ...defaultLinks.flatMap((name) => usable.filter(({ link }) => link === name)),
    ...usable.filter(({ link }) => !defaultLinks.includes(link) && !virtualLink.test(link)),
  ];
}

export function readHostNetwork(): HostNetwork {
  return { addresses: addressesFromIp() ?? addressesFromNode(), defaultLinks: readDefaultLinks() };
}

/** Whether `address` lies in `cidr`, whose host bits may be set. */
export function isInSubnet(address: string, cidr: string): boolean {
  return networkOf(`${address}/${cidr.split("/")[1]}`) === networkOf(cidr);
}

/** `cidr` without host bits. */
export function networkOf(cidr: string): string {
  const range = parseCidr(cidr);
  return range === undefined ? cidr : formatCidr(range);
}

export function subnetOf({ address, prefixLength }: HostAddress): string {
  return networkOf(`${address}/${prefixLength}`);
}

type IpLink = {
  readonly ifname: string;
  readonly flags: readonly string[];
  readonly addr_info?: readonly { readonly local: string; readonly prefixlen: number; readonly deprecated?: boolean }[];
};

/** Unlike Node, iproute2 shows lifetimes, and links without a carrier. Undefined where it is not installed. */
function addressesFromIp(): readonly HostAddress[] | undefined {
  const ip = findProgram("ip");
  if (ip === undefined) return undefined;
  const ran = spawnSync(ip, ["-json", "-4", "address", "show"], { encoding: "utf8", timeout: 30_000 });
  if (ran.status !== 0) return undefined;
  return (JSON.parse(ran.stdout || "[]") as readonly IpLink[]).flatMap(({ ifname, flags, addr_info = [] }) =>
    addr_info
      .filter(() => flags.includes("UP"))
      .map(({ local, prefixlen, deprecated = false }) => ({
        address: local,
        prefixLength: prefixlen,
        link: ifname,
        isDeprecated: deprecated,
      })),
  );
}

function addressesFromNode(): readonly HostAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([link, addresses = []]) =>
    addresses
      .filter(({ family }) => family === "IPv4")
      .map(({ address, cidr }) => ({
        address,
        prefixLength: Number(cidr?.split("/")[1] ?? 32),
        link,
        isDeprecated: false,
      })),
  );
}

function readDefaultLinks(): readonly string[] {
  try {
    return readFileSync("/proc/net/route", "utf8")
      .split("\n")
      .slice(1)
      .map((line) => line.split("\t"))
      .filter(([, destination, , , , , , mask]) => destination === "00000000" && mask === "00000000")
      .sort((a, b) => Number(a[6]) - Number(b[6]))
      .map(([name = ""]) => name);
  } catch {
    return []; // not Linux
  }
}
