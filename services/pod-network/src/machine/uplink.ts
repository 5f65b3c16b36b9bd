// The uplink: the interface through which other nodes reach this machine.
import type { Programs } from "@keelson/ports";
import { run } from "./run.ts";

export type Uplink = {
  readonly name: string;
  readonly mtu: number;
  /** The node's address with its prefix length: `172.30.0.11/24`. */
  readonly network: string;
};

type LinkEntry = {
  readonly ifname: string;
  readonly mtu: number;
  readonly addr_info?: readonly { readonly local?: string; readonly prefixlen?: number }[];
};

/** The interface that has this address; undefined if there is none. */
export async function findUplink(programs: Programs, address: string): Promise<Uplink | undefined> {
  const links = JSON.parse(await run(programs, "ip", ["-json", "-4", "address", "show"])) as readonly LinkEntry[];
  for (const { ifname, mtu, addr_info: addresses = [] } of links) {
    const own = addresses.find(({ local }) => local === address);
    if (own !== undefined) return { name: ifname, mtu, network: `${address}/${own.prefixlen ?? 32}` };
  }
  return undefined;
}
