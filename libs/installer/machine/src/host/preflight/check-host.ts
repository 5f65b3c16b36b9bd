// Checks the facts about a host against the settings it is to run with. Pure.
import { ipFamily } from "@keelson/api";
import { type Distribution, glibcProblem, installAdvice } from "@keelson/components";
import { isLoopback, machinePorts } from "../../listeners.ts";
import type { MachineSettings } from "../../settings/machine-settings.ts";
import { addressIn, isDualStack } from "../../settings/subnets.ts";
import { isInSubnet, subnetOf } from "../host-address.ts";
import { chooseIpv6Address } from "../ipv6-address.ts";
import { checkContainers } from "./check-containers.ts";
import { checkFirewall } from "./check-firewall.ts";
import { checkWireGuard } from "./check-wireguard.ts";
import type { HostFacts, UnavailablePort } from "./facts.ts";
import { fatal, type Finding, warning } from "./finding.ts";

const mebibyte = 1024 * 1024;
const memoryBytesMin = 1_700 * mebibyte;
const freeBytesMin = 1_024 * mebibyte;
const freeBytesAdvised = 5 * 1_024 * mebibyte;
/** A time before this program was written, or more than a CA's lifetime after that, means that the clock is wrong. */
const plausibleTime = { fromMs: Date.UTC(2025, 0), untilMs: Date.UTC(2045, 0) } as const;

export const enableTimeSync: Readonly<Record<Distribution, string>> = {
  debian: "apt-get install systemd-timesyncd && timedatectl set-ntp true",
  fedora: "dnf install chrony && systemctl enable --now chronyd",
  rhel: "dnf install chrony && systemctl enable --now chronyd",
  suse: "zypper install chrony && systemctl enable --now chronyd",
  arch: "timedatectl set-ntp true",
  alpine: "apk add chrony && rc-update add chronyd && rc-service chronyd start",
  unknown: "run an NTP client such as chrony",
};

export function checkHost(facts: HostFacts, settings: MachineSettings): readonly Finding[] {
  const { containers, distribution } = facts;
  return [
    ...checkInstallation(facts, settings),
    ...checkPorts(facts, settings),
    ...(containers === undefined ? [] : checkContainers(containers, { distribution, criSocket: settings.criSocket })),
    ...checkWireGuard(facts, settings),
    ...checkResources(facts, settings),
    ...checkClock(facts),
    ...checkFloatingIp(facts, settings),
    ...checkIpv6(facts, settings),
    ...checkFirewall(facts, settings),
  ];
}

function* checkInstallation(facts: HostFacts, { name, role }: MachineSettings): Iterable<Finding> {
  const { existingSettings, existingStore, distribution } = facts;
  if (facts.lacksRoot) yield fatal("IsPrivilegedUser", "run it as root: sudo keelson …");
  if (existingSettings !== undefined)
    yield fatal(
      "FileAvailable",
      `this machine is in a cluster already (${existingSettings}); leave it with: keelson reset`,
    );
  if (existingStore !== undefined)
    yield fatal("DirAvailable", `${existingStore} has data of an earlier cluster; remove it with: keelson reset`);
  if (!/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(name))
    yield fatal("Hostname", `${JSON.stringify(name)} is not a valid node name; set one with --node-name`);
  const oldGlibc = role === "worker" ? undefined : glibcProblem(facts.glibc);
  if (oldGlibc !== undefined) yield fatal("Glibc", oldGlibc);
  if (role === "control-plane" && !facts.hasNatsServer)
    yield warning(
      "NatsServer",
      `nats-server is missing, so the event log stays off: ${installAdvice(distribution, ["nats-server"])}`,
    );
}

function* checkPorts({ unavailablePorts, addresses }: HostFacts, { address }: MachineSettings): Iterable<Finding> {
  const isForeign = ({ code }: UnavailablePort): boolean => code === "EADDRNOTAVAIL";
  if (unavailablePorts.some(isForeign)) {
    const own = addresses.map((one) => one.address).filter((one) => !isLoopback(one));
    const text = `no interface has the address ${address} (this machine has ${own.join(", ") || "only loopback"})`;
    yield fatal("AdvertiseAddress", `${text}; name another with --apiserver-advertise-address`);
  }
  const byPort = Map.groupBy(
    // That of WireGuard has a check of its own, which also applies to a running machine.
    unavailablePorts.filter((one) => !isForeign(one) && one.port !== machinePorts.wireGuard),
    ({ port, protocol }) => `${port}/${protocol}`,
  );
  for (const [first] of byPort.values()) if (first !== undefined) yield fatal(`Port-${first.port}`, portProblem(first));
}

function portProblem({ port, protocol, host, purpose, code }: UnavailablePort): string {
  const subject = `port ${port}/${protocol} (${purpose})`;
  if (code !== "EADDRINUSE")
    return `${subject} cannot be bound on ${host}: ${code}; run it as root, or choose another port`;
  if (port === machinePorts.overlay)
    return `${subject} is in use; delete the other VXLAN link: ip -details link show type vxlan`;
  const find = `ss -l${protocol === "TCP" ? "t" : "u"}np 'sport = ${port}'`;
  const hint = port === machinePorts.natsRoute ? "; Keelson does not need the distribution's nats-server service" : "";
  return `${subject} is in use on ${host}; stop what listens there: ${find}${hint}`;
}

function* checkResources(
  { memoryBytes, disk, swaps, distribution }: HostFacts,
  { role }: MachineSettings,
): Iterable<Finding> {
  const inMebibytes = (bytes: number): string => `${Math.floor(bytes / mebibyte)} MiB`;
  if (role === "control-plane" && memoryBytes < memoryBytesMin)
    yield fatal(
      "Mem",
      `a control plane needs ${inMebibytes(memoryBytesMin)} of memory; this machine has ${inMebibytes(memoryBytes)}`,
    );
  if (disk.freeBytes < freeBytesAdvised) {
    const text = `${disk.path} has ${inMebibytes(disk.freeBytes)} free (needed: ${inMebibytes(freeBytesMin)}, advised: ${inMebibytes(freeBytesAdvised)}); free some space or mount a larger disk there`;
    yield (disk.freeBytes < freeBytesMin ? fatal : warning)("DiskSpace", text);
  }
  const devices = (swaps ?? "").trim().split("\n").slice(1);
  if (devices.length === 0) return;
  const zram = distribution === "fedora" ? "dnf remove zram-generator-defaults" : "disable the zram service";
  const forGood = devices.some((line) => line.startsWith("/dev/zram")) ? zram : "remove it from /etc/fstab";
  yield warning(
    "Swap",
    `swap is on, and can stall the store; pods use it only with --extra-args kubelet.swap-behavior=LimitedSwap. To turn it off: swapoff -a, then ${forGood}`,
  );
}

function* checkClock({ nowMs, isClockSynchronized, distribution }: HostFacts): Iterable<Finding> {
  const remedy = enableTimeSync[distribution];
  if (nowMs < plausibleTime.fromMs || nowMs > plausibleTime.untilMs)
    yield fatal(
      "Clock",
      `the clock says ${new Date(nowMs).toISOString()}, so certificates would not be valid: ${remedy}`,
    );
  else if (isClockSynchronized === false)
    yield warning("Clock", `the clock is not synchronised, and certificates and tokens depend on it: ${remedy}`);
}

function* checkIpv6({ addresses, ipv6Addresses = [] }: HostFacts, settings: MachineSettings): Iterable<Finding> {
  const { ipv6Address, ipv6AddressIsNamed = false } = settings;
  if (settings.role === "store") return;
  if (!isDualStack(settings.cluster)) {
    if (ipv6AddressIsNamed) yield warning("IPv6Address", "--node-ipv6 has no effect: the cluster is not dual-stack");
    return;
  }
  if (settings.runtime === "hollow") yield fatal("IPv6Address", "simulated containers have only IPv4 addresses");
  const link = addresses.find(({ address }) => address === settings.address)?.link;
  if (chooseIpv6Address(settings, { present: ipv6Addresses, link }) !== undefined) return;
  const problem = ipv6AddressIsNamed
    ? `no interface has the address ${ipv6Address}`
    : `the interface of ${settings.address} has no global IPv6 address`;
  yield fatal("IPv6Address", `the cluster is dual-stack, but ${problem}; add one, or name another with --node-ipv6`);
}

function checkFloatingIp(facts: HostFacts, settings: MachineSettings): readonly Finding[] {
  const { floatingIp } = settings.cluster;
  const problem = floatingIp === undefined ? undefined : floatingIpProblem(floatingIp, facts, settings);
  return problem === undefined ? [] : [fatal("FloatingIP", `the floating IP ${floatingIp} ${problem}`)];
}

function floatingIpProblem(
  floatingIp: string,
  facts: HostFacts,
  { address, role, isStandby }: MachineSettings,
): string | undefined {
  const { addresses, distribution } = facts;
  if (ipFamily(floatingIp) !== 4) return "is not an IPv4 address";
  if (floatingIp === address || addresses.some((one) => one.address === floatingIp && !one.isDeprecated))
    return "is this machine's own address; it must be one that no machine has and that DHCP does not assign";
  if (role !== "control-plane" || isStandby === true) return undefined;
  if (isLoopback(address)) return `needs a network interface, and this machine advertises ${address}`;
  const own = addresses.find((one) => one.address === address);
  if (own === undefined) return undefined; // reported as AdvertiseAddress
  const subnet = subnetOf(own);
  if (!isInSubnet(floatingIp, subnet))
    return `is outside ${subnet}, the subnet of ${own.link}; it is announced by ARP, so it and all control planes must share one subnet`;
  if ([0, 2 ** (32 - own.prefixLength) - 1].some((offset) => addressIn(subnet, offset) === floatingIp))
    return `is the network or broadcast address of ${subnet}; choose another`;
  const missing = [...(facts.hasIp ? [] : ["iproute2"]), ...(facts.hasArping ? [] : ["iputils-arping"])];
  return missing.length === 0 ? undefined : `needs ip and arping: ${installAdvice(distribution, missing)}`;
}
