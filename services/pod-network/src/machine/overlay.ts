// The VXLAN overlay, for nodes outside this node's subnet. A node's tunnel endpoint (VTEP) has the first address of its
// pod CIDRs and a MAC address derived from the IPv4 one, so every node can compute the other endpoints without
// coordination. IPv6 pod traffic uses the same tunnels.
import type { Programs } from "@keelson/ports";
import type { OtherNode } from "../node.ts";
import { run } from "./run.ts";

export const overlayLink = "keelson-vxlan";
/** The encapsulation overhead per packet. */
export const overlayBytes = 50;
/** The UDP port, and the VXLAN network identifier. */
export const overlayNetwork = { port: 8472, id: 1 } as const;

/** One node's VXLAN tunnel endpoint. */
export type TunnelEndpoint = {
  /** The node's IPv4 address. */
  readonly address: string;
  /** The first address of its IPv4 pod CIDR, which no pod has. */
  readonly first: string;
};

type LinkEntry = {
  readonly address: string;
  readonly linkinfo?: { readonly info_data?: { readonly local?: string } };
};

/**
 * Creates the interface, and the neighbour and FDB entries of the other nodes. Entries of deleted nodes remain, but no
 * route uses them.
 */
export async function setOverlay(
  programs: Programs,
  own: TunnelEndpoint & { readonly mtu: number; readonly firstIpv6: string | undefined },
  others: readonly OtherNode[],
): Promise<void> {
  const hardwareAddress = hardwareAddressOf(own);
  const shown = await programs.run("ip", ["-json", "-details", "link", "show", overlayLink]);
  const [link] = shown.code === 0 ? (JSON.parse(shown.stdout) as readonly LinkEntry[]) : [];
  const isRight = link?.address === hardwareAddress && link.linkinfo?.info_data?.local === own.address;
  if (link !== undefined && !isRight) await removeOverlay(programs);
  const commands = [
    ...(isRight
      ? []
      : [
          `link add ${overlayLink} address ${hardwareAddress} type vxlan id ${overlayNetwork.id} local ${own.address} dstport ${overlayNetwork.port} nolearning`,
        ]),
    `link set ${overlayLink} mtu ${own.mtu - overlayBytes} up`,
    // The source address of the node's own traffic to remote pods, so that replies also use the overlay.
    `address replace ${own.first}/32 dev ${overlayLink}`,
    ...(own.firstIpv6 === undefined ? [] : [`address replace ${own.firstIpv6}/128 dev ${overlayLink} nodad`]),
    ...others.map(
      ({ first, tunnel }) =>
        `neighbour replace ${first} lladdr ${hardwareAddressOf(tunnel)} dev ${overlayLink} nud permanent`,
    ),
  ];
  await run(programs, "ip", ["-batch", "-"], `${commands.join("\n")}\n`);
  const ways = others.map(
    ({ tunnel: end }) => `fdb replace ${hardwareAddressOf(end)} dev ${overlayLink} dst ${end.address}`,
  );
  await run(programs, "bridge", ["-batch", "-"], `${ways.join("\n")}\n`);
}

/** Does nothing if the interface does not exist. */
export async function removeOverlay(programs: Programs): Promise<void> {
  const shown = await programs.run("ip", ["link", "show", overlayLink]);
  if (shown.code === 0) await run(programs, "ip", ["link", "delete", overlayLink]);
}

/** Locally administered, then the address in hexadecimal. */
function hardwareAddressOf({ first }: TunnelEndpoint): string {
  const digits = first.split(".").map((part) => Number(part).toString(16).padStart(2, "0"));
  return ["02", "4b", ...digits].join(":");
}
