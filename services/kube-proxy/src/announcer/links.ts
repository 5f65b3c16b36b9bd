// The subnets that this host is attached to. An address can be announced only on a link whose subnet contains it.
import { isCidr, isStrictlyWithin } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Programs } from "@keelson/ports";

export type Subnet = { readonly link: string; readonly cidr: string };

type ListedLink = {
  readonly ifname?: string;
  readonly addr_info?: readonly { readonly local?: string; readonly prefixlen?: number }[];
};

/** Throws AppError `machine.command` or `program.*`. */
export async function readSubnets(programs: Programs): Promise<readonly Subnet[]> {
  const { code, stdout, stderr } = await programs.run("ip", ["-json", "address", "show", "up", "scope", "global"]);
  if (code !== 0) throw new AppError("machine.command", `ip address show: ${stderr.trim()}`);
  return (JSON.parse(stdout) as readonly ListedLink[]).flatMap(({ ifname: link = "", addr_info: addresses = [] }) =>
    addresses
      .map(({ local, prefixlen }) => ({ link, cidr: `${local}/${prefixlen}` }))
      .filter(({ cidr }) => isCidr(cidr)),
  );
}

export function isInSubnet(address: string, { cidr }: Subnet): boolean {
  return isStrictlyWithin(`${address}/${address.includes(":") ? 128 : 32}`, cidr);
}
