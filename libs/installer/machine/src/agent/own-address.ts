// Decides a machine's advertised address when its agent starts. At boot the address may be late, or DHCP may have assigned
// another. An address that the operator named is never replaced; a detected one is replaced after a bounded wait.
import { setTimeout as sleep } from "node:timers/promises";
import {
  candidateAddresses,
  type HostAddress,
  type HostNetwork,
  isInSubnet,
  readHostNetwork,
  subnetOf,
} from "../host/host-address.ts";
import { chooseIpv6Address, readIpv6Addresses } from "../host/ipv6-address.ts";
import { isLoopback } from "../listeners.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { isDualStack } from "../settings/subnets.ts";

const pollMs = 500;
const remindEveryMs = 30_000;
/** Before a move to another address of the same interface or subnet. */
export const sameNetworkWaitMs = 10_000;
/** Before a move to another network: as long as systemd-networkd-wait-online waits for a link. */
export const otherNetworkWaitMs = 120_000;

/**
 * The settings to run with, to be saved by the caller. Waits without a limit for an address that cannot be replaced, and says
 * so; rejects only when `signal` aborts.
 */
export async function awaitOwnAddress(
  settings: MachineSettings,
  say: (text: string) => void,
  signal?: AbortSignal,
): Promise<MachineSettings> {
  const startedMs = performance.now();
  for (let remindAtMs = 0; ; await sleep(pollMs, undefined, { signal })) {
    const waitedMs = performance.now() - startedMs;
    const chosen = chooseAddress(settings, readHostNetwork(), waitedMs);
    if (chosen !== undefined) {
      if (chosen.address !== settings.address)
        say(`the address ${settings.address} did not appear; this machine now advertises ${chosen.address}`);
      return isDualStack(chosen.cluster) && chosen.role !== "store" ? awaitIpv6Address(chosen, say, signal) : chosen;
    }
    if (waitedMs < remindAtMs) continue;
    remindAtMs += remindEveryMs;
    say(
      `waiting for the advertised address ${settings.address} to appear on an interface; ` +
        'if it has changed permanently, correct "address" in /etc/keelson/machine.json and restart the service',
    );
  }
}

/** At boot, an IPv6 address takes some seconds longer, for a router advertisement and duplicate address detection. */
async function awaitIpv6Address(
  settings: MachineSettings,
  say: (text: string) => void,
  signal: AbortSignal | undefined,
): Promise<MachineSettings> {
  const startedMs = performance.now();
  const known = settings.ipv6Address;
  for (let remindAtMs = 0; ; await sleep(pollMs, undefined, { signal })) {
    const waitedMs = performance.now() - startedMs;
    const ipv6Address = chooseIpv6Address(settings, { present: readIpv6Addresses(), link: settings.addressInterface });
    const isMove = known !== undefined && ipv6Address !== known;
    if (ipv6Address !== undefined && (!isMove || waitedMs >= sameNetworkWaitMs)) {
      if (isMove) say(`the address ${known} did not appear; this machine now has ${ipv6Address}`);
      return { ...settings, ipv6Address };
    }
    if (waitedMs < remindAtMs) continue;
    remindAtMs += remindEveryMs;
    say(
      `waiting for the IPv6 address ${known ?? `of ${settings.addressInterface}`} to appear; ` +
        'to use another, set "ipv6Address" in /etc/keelson/machine.json and restart the service',
    );
  }
}

/** Undefined: keep waiting. */
export function chooseAddress(
  settings: MachineSettings,
  network: HostNetwork,
  waitedMs: number,
): MachineSettings | undefined {
  const { address, addressIsNamed, addressInterface, cluster } = settings;
  if (isLoopback(address)) return settings;
  const present = network.addresses.find((one) => one.address === address);
  if (present !== undefined) return withAddress(settings, present);
  if (addressIsNamed === true || waitedMs < sameNetworkWaitMs) return undefined;
  const candidates = candidateAddresses(network).filter(
    (one) =>
      one.address !== cluster.floatingIp && !cluster.podSubnet.split(",").some((cidr) => isInSubnet(one.address, cidr)),
  );
  const onInterface = candidates.filter(({ link }) => link === addressInterface);
  const inSubnet = (one: HostAddress): boolean => isInSubnet(address, subnetOf(one));
  const near = onInterface.find(inSubnet) ?? candidates.find(inSubnet) ?? onInterface[0];
  // Older settings do not record whether the address was named, so such a machine never leaves its network.
  const mayLeave = addressIsNamed === false && waitedMs >= otherNetworkWaitMs;
  const next = near ?? (mayLeave ? candidates[0] : undefined);
  return next === undefined ? undefined : withAddress(settings, next);
}

function withAddress(settings: MachineSettings, { address, link }: HostAddress): MachineSettings {
  const { apiPort, apiServers } = settings;
  const own = `${settings.address}:${apiPort}`;
  return {
    ...settings,
    address,
    addressInterface: link,
    apiServers: apiServers.map((server) => (server === own ? `${address}:${apiPort}` : server)),
  };
}
