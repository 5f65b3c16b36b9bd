// The IPv6 address of a machine of a dual-stack cluster. It is the Node's second address; the control plane uses IPv4.
import { spawnSync } from "node:child_process";
import { findProgram } from "@keelson/supervisor";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { isDualStack } from "../settings/subnets.ts";
import { readHostNetwork } from "./host-address.ts";

export type Ipv6Address = { readonly address: string; readonly link: string };

type IpLink = {
  readonly ifname: string;
  readonly addr_info?: readonly { readonly local?: string }[];
};

/** For a new machine. Unchanged if it needs no IPv6 address, or has none, which the preflight checks report. */
export function withIpv6Address(settings: MachineSettings): MachineSettings {
  if (!isDualStack(settings.cluster) || settings.role === "store") return settings;
  const link = readHostNetwork().addresses.find(({ address }) => address === settings.address)?.link;
  const ipv6Address = chooseIpv6Address(settings, { present: readIpv6Addresses(), link });
  return ipv6Address === undefined ? settings : { ...settings, ipv6Address };
}

/** The global addresses that can be bound and that last: no privacy addresses, and none that is still being checked. */
export function readIpv6Addresses(): readonly Ipv6Address[] {
  const usable = ["scope", "global", "-temporary", "-tentative", "-deprecated"];
  const options = { encoding: "utf8", timeout: 30_000 } as const;
  const ran = spawnSync(findProgram("ip") ?? "ip", ["-json", "-6", "address", "show", ...usable], options);
  if (ran.status !== 0) return [];
  return (JSON.parse(ran.stdout || "[]") as readonly IpLink[]).flatMap(({ ifname, addr_info = [] }) =>
    addr_info.flatMap(({ local }) => (local === undefined ? [] : [{ address: local, link: ifname }])),
  );
}

/**
 * The machine's known address if it is present. Otherwise one of `link`, the interface of the advertised address, unless
 * the operator named the known one.
 */
export function chooseIpv6Address(
  { ipv6Address, ipv6AddressIsNamed }: MachineSettings,
  { present, link }: { readonly present: readonly Ipv6Address[]; readonly link: string | undefined },
): string | undefined {
  if (present.some(({ address }) => address === ipv6Address)) return ipv6Address;
  return ipv6AddressIsNamed === true ? undefined : present.find((one) => one.link === link)?.address;
}
