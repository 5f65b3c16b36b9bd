// Gathers the facts for the preflight checks. It changes nothing on the host.
import { createSocket } from "node:dgram";
import { existsSync, readdirSync, readFileSync, statfsSync } from "node:fs";
import { createServer } from "node:net";
import { platform, release, totalmem } from "node:os";
import { dirname } from "node:path";
import { gunzipSync } from "node:zlib";
import { AppError } from "@keelson/base";
import { glibcHere, hostDistribution, listIptables, missingNodePrograms } from "@keelson/components";
import { findArping } from "@keelson/process";
import { findProgram } from "@keelson/supervisor";
import type { MachineFiles } from "../../files.ts";
import { hostsOf, isLoopback, listenersOf, machinePorts, type Protocol } from "../../listeners.ts";
import type { MachineSettings } from "../../settings/machine-settings.ts";
import { isDualStack } from "../../settings/subnets.ts";
import { readHostNetwork } from "../host-address.ts";
import { hostPrograms, outputOf } from "../host-programs.ts";
import { readIpv6Addresses } from "../ipv6-address.ts";
import { askCriVersion } from "./ask-cri.ts";
import type { ContainerFacts, FirewallFacts, HostFacts, UnavailablePort, WireGuardFacts } from "./facts.ts";

export async function gatherFacts(files: MachineFiles, settings: MachineSettings): Promise<HostFacts> {
  const store = files.layout.data("store");
  const { addresses } = readHostNetwork();
  const hasNatsServer = findProgram("nats-server") !== undefined;
  const [isClockSynchronized, arping, unavailablePorts, containers, firewall, wireGuard] = await Promise.all([
    askClock(),
    findArping(hostPrograms),
    tryPorts(settings, hasNatsServer),
    settings.runtime === "containerd" ? containerFacts(settings) : undefined,
    gatherFirewallFacts(settings),
    settings.runtime === "containerd" && settings.cluster.podEncryption !== undefined ? wireGuardFacts() : undefined,
  ]);
  return {
    distribution: hostDistribution(),
    lacksRoot: files.root === "/" && process.getuid?.() !== 0,
    existingSettings: existsSync(files.settings) ? files.settings : undefined,
    existingStore: entriesOf(store).length > 0 ? store : undefined,
    glibc: glibcHere(),
    memoryBytes: totalmem(),
    disk: { path: files.layout.dataDir, freeBytes: freeBytesAt(files.layout.dataDir) },
    swaps: readText("/proc/swaps"),
    nowMs: Date.now(),
    isClockSynchronized,
    hasNatsServer,
    hasIp: findProgram("ip") !== undefined,
    hasArping: arping !== undefined,
    addresses,
    ...(isDualStack(settings.cluster) && { ipv6Addresses: readIpv6Addresses() }),
    unavailablePorts,
    containers,
    firewall,
    wireGuard,
  };
}

async function wireGuardFacts(): Promise<WireGuardFacts> {
  const created = await outputOf(
    "unshare",
    "--net",
    findProgram("ip") ?? "ip",
    "link",
    "add",
    "probe",
    "type",
    "wireguard",
  );
  return { hasTool: findProgram("wg") !== undefined, hasKernelSupport: created !== undefined };
}

async function askClock(): Promise<boolean | undefined> {
  const systemd = await outputOf("timedatectl", "show", "--property=NTPSynchronized", "--value");
  if (systemd !== undefined) return systemd.trim() === "yes";
  const chrony = await outputOf("chronyc", "-n", "tracking");
  return chrony === undefined ? undefined : !chrony.includes("Not synchronised");
}

async function tryPorts(settings: MachineSettings, hasNatsServer: boolean): Promise<readonly UnavailablePort[]> {
  // The link of an earlier installation holds its port until the pod network takes the link over.
  const [link, linkPort] =
    settings.cluster.podEncryption === undefined
      ? ["keelson-vxlan", machinePorts.overlay]
      : ["keelson-wg", machinePorts.wireGuard];
  const hasLink = (await outputOf("ip", "link", "show", link)) !== undefined;
  const unavailable: UnavailablePort[] = [];
  for (const listener of listenersOf(settings, hasNatsServer)) {
    const { port, protocols, purpose } = listener;
    if (port === linkPort && hasLink) continue;
    for (const protocol of protocols)
      for (const host of hostsOf(listener, settings.address)) {
        const code = await tryBind(protocol, host, port);
        if (code !== undefined) unavailable.push({ port, protocol, host, purpose, code });
      }
  }
  return unavailable;
}

/** The error code; undefined where the port is free. */
function tryBind(protocol: Protocol, host: string, port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = protocol === "TCP" ? createServer().listen(port, host) : createSocket("udp4").bind(port, host);
    const close = (code: string | undefined): void => void socket.close(() => resolve(code));
    socket.once("error", (error: NodeJS.ErrnoException) => close(error.code ?? error.message));
    socket.once("listening", () => close(undefined));
  });
}

async function containerFacts({ criSocket }: MachineSettings): Promise<ContainerFacts> {
  const kernelRelease = release();
  const indexes = ["modules.dep", "modules.builtin"].flatMap(
    (name) => readText(`/lib/modules/${kernelRelease}/${name}`) ?? [],
  );
  const installed = [...indexes.join("\n").matchAll(/^[^:\n]*?([\w-]+)\.ko/gm)].map(([, name = ""]) =>
    name.replaceAll("-", "_"),
  );
  return {
    platform: platform(),
    isRoot: process.getuid?.() === 0,
    kernelRelease,
    kernelConfig: readText("/proc/config.gz") ?? readText(`/boot/config-${kernelRelease}`),
    availableModules: indexes.length === 0 ? undefined : installed,
    loadedModules: entriesOf("/sys/module"),
    mounts: readText("/proc/self/mounts") ?? "",
    cgroupControllers: readText("/sys/fs/cgroup/cgroup.controllers"),
    missingPrograms: missingNodePrograms(),
    containerdVersion: criSocket === undefined ? await outputOf("containerd", "--version") : undefined,
    criProblem: criSocket === undefined ? undefined : await askCriVersion(criSocket),
  };
}

/** A machine on loopback has no firewall in its way. */
export async function gatherFirewallFacts({ address, cluster }: MachineSettings): Promise<FirewallFacts> {
  if (isLoopback(address)) return {};
  const hasIpv6 = isDualStack(cluster);
  const [ufw, firewalld, nftables, iptables] = await Promise.all([
    outputOf("ufw", "status", "verbose"),
    firewalldFacts(address),
    foreignTables(),
    Promise.all([listIptables(hostPrograms), hasIpv6 ? listIptables(hostPrograms, 6) : []]).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      return undefined; // another program holds the xtables lock
    }),
  ]);
  return { ufw, firewalld, nftables, iptables: iptables?.flat() };
}

/** Without Keelson's own tables, which can be huge. */
async function foreignTables(): Promise<string | undefined> {
  const names = (await outputOf("nft", "list", "tables"))?.matchAll(/^table (ip6?|inet) (?!keelson)(\S+)$/gm);
  if (names === undefined) return undefined;
  const tables = [...names].map(([, family = "", name = ""]) =>
    outputOf("nft", "--terse", "list", "table", family, name),
  );
  return (await Promise.all(tables)).join("");
}

async function firewalldFacts(address: string): Promise<FirewallFacts["firewalld"]> {
  const ask = async (...words: readonly string[]): Promise<string | undefined> =>
    (await outputOf("firewall-cmd", ...words))?.trim();
  const defaultZone = await ask("--get-default-zone");
  if (defaultZone === undefined) return undefined;
  const link = readHostNetwork().addresses.find((one) => one.address === address)?.link;
  const zone = (link === undefined ? undefined : await ask(`--get-zone-of-interface=${link}`)) ?? defaultZone;
  const [listing = "", trusted = ""] = await Promise.all(
    [zone, "trusted"].map((name) => ask(`--zone=${name}`, "--list-all")),
  );
  return { zone, listing, trusted };
}

/** On the file system that will hold `path`. */
function freeBytesAt(path: string): number {
  if (!existsSync(path)) return freeBytesAt(dirname(path));
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

function entriesOf(directory: string): readonly string[] {
  return existsSync(directory) ? readdirSync(directory) : [];
}

function readText(path: string): string | undefined {
  try {
    const bytes = readFileSync(path);
    return (path.endsWith(".gz") ? gunzipSync(bytes) : bytes).toString("utf8");
  } catch {
    return undefined; // missing, or readable only by root
  }
}
