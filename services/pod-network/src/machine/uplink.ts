// The uplink: the interface through which other nodes reach this machine.
import type { Programs } from "@keelson/ports";
import { run } from "./run.ts";

export type Uplink = {
  readonly name: string;
  readonly mtu: number;
  /** The node's address, and the interface's IPv6 addresses, with their prefix lengths: `172.30.0.11/24`. */
  readonly networks: readonly string[];
};

type LinkEntry = {
  readonly ifname: string;
  readonly mtu: number;
  readonly addr_info?: readonly { readonly local?: string; readonly prefixlen?: number }[];
};

/** The interface that has this address; undefined if there is none. */
export async function findUplink(programs: Programs, address: string): Promise<Uplink | undefined> {
  const links = JSON.parse(await run(programs, "ip", ["-json", "address", "show"])) as readonly LinkEntry[];
  for (const { ifname, mtu, addr_info: addresses = [] } of links) {
    const own = addresses.find(({ local }) => local === address);
    if (own === undefined) continue;
    const all = [own, ...addresses.filter(({ local }) => local?.includes(":"))];
    return { name: ifname, mtu, networks: all.map(({ local, prefixlen = 32 }) => `${local}/${prefixlen}`) };
  }
  return undefined;
}
