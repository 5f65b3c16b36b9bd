// The WireGuard link that carries all pod traffic between nodes. Its private key is only in the kernel: it outlives this
// process, is never on a disk, and is new after each boot. IPv6 pod traffic uses the same tunnels, over IPv4.
import type { Programs } from "@keelson/ports";
import { peersPerCommandMax } from "../limits.ts";
import { peerChanges, type Peers, wireGuardPort } from "../peers.ts";
import { run } from "./run.ts";

export const wireGuardLink = "keelson-wg";
/** The encapsulation overhead per packet: IPv4, UDP and WireGuard's own 32 bytes. */
export const wireGuardBytes = 60;

const none = "(none)";

/**
 * Creates the link and its key unless they exist. `addresses`: the first of each pod CIDR, the source of the node's own
 * traffic to remote pods. Resolves with the public key.
 */
export async function setWireGuard(
  programs: Programs,
  { mtu, addresses }: { readonly mtu: number; readonly addresses: readonly string[] },
): Promise<string> {
  if (!(await hasLink(programs))) await run(programs, "ip", ["link", "add", wireGuardLink, "type", "wireguard"]);
  let publicKey = await show(programs, "public-key");
  if (publicKey === none || (await show(programs, "listen-port")) !== String(wireGuardPort)) {
    const set = `wg set ${wireGuardLink} listen-port ${wireGuardPort} private-key /dev/stdin`;
    await run(programs, "sh", ["-ec", `key=$(wg genkey); echo "$key" | ${set}`]);
    publicKey = await show(programs, "public-key");
  }
  const commands = [
    `link set ${wireGuardLink} mtu ${mtu - wireGuardBytes} up`,
    ...addresses.map((address) =>
      address.includes(":")
        ? `address replace ${address}/128 dev ${wireGuardLink} nodad`
        : `address replace ${address}/32 dev ${wireGuardLink}`,
    ),
  ];
  await run(programs, "ip", ["-batch", "-"], `${commands.join("\n")}\n`);
  return publicKey;
}

/** Peers that have not changed keep their sessions. */
export async function setPeers(programs: Programs, wanted: Peers): Promise<void> {
  const changes = peerChanges(await presentPeers(programs), wanted);
  for (let start = 0; start < changes.length; start += peersPerCommandMax)
    await run(programs, "wg", ["set", wireGuardLink, ...changes.slice(start, start + peersPerCommandMax).flat()]);
}

/** Does nothing if the link does not exist. */
export async function removeWireGuard(programs: Programs): Promise<void> {
  if (await hasLink(programs)) await run(programs, "ip", ["link", "delete", wireGuardLink]);
}

/** Not from `wg show dump`, which prints the private key. */
async function presentPeers(programs: Programs): Promise<Peers> {
  const byKey = async (field: string): Promise<ReadonlyMap<string, readonly string[]>> => {
    const lines = (await show(programs, field)).split("\n").filter((line) => line !== "");
    return new Map(lines.map((line) => line.split(/\s+/)).map(([key = "", ...values]) => [key, values]));
  };
  const [endpoints, allowedIps] = [await byKey("endpoints"), await byKey("allowed-ips")];
  return new Map(
    [...endpoints].map(([key, [endpoint = none]]) => [
      key,
      { endpoint, allowedIps: (allowedIps.get(key) ?? []).toSorted() },
    ]),
  );
}

async function show(programs: Programs, field: string): Promise<string> {
  return (await run(programs, "wg", ["show", wireGuardLink, field])).trim();
}

async function hasLink(programs: Programs): Promise<boolean> {
  return (await programs.run("ip", ["link", "show", wireGuardLink])).code === 0;
}
