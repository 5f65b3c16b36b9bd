// A node of a local cluster, which looks like a separate machine to containers. It has its own network, UTS and mount
// namespaces, pinned by files under /run, so the runtime and the kubelet use their usual paths and several nodes fit on
// one host. Powering it off kills all its processes and removes its mounts and links.
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FamilyNetwork, MachineNetwork } from "./machine-network.ts";
import { createMountNamespace } from "./mount-namespace.ts";
import { nodeResolvConf } from "./resolv-conf.ts";
import { endProcesses, removeCgroups } from "./node-processes.ts";
import { attempt, systemCommand } from "./system-command.ts";

export type NodeMachine = {
  readonly name: string;
  /** Holds the namespace files; it does not survive a reboot of the host. */
  readonly runDirectory: string;
  /** Its disk, which outlives a restart: images, volumes, logs. */
  readonly dataDirectory: string;
  /** The parent cgroup of all its containers. */
  readonly cgroupRoot: string;
  /** Its pod network is an add-on of the user's. */
  readonly hasNetworkAddOn?: boolean;
  readonly network: {
    readonly bridge: string;
    readonly gateway: string;
    readonly address: string;
    /** The host end of its veth pair; at most 15 characters. */
    readonly link: string;
    readonly podCidr: string;
    /** In a dual-stack cluster. */
    readonly ipv6?: { readonly gateway: string; readonly address: string; readonly podCidr: string };
  };
};

/** The addresses of node number `node`, counted from 1. */
export function nodeAddresses(network: MachineNetwork, node: number): Omit<NodeMachine["network"], "link"> {
  const within = ({ gateway, nodeAddress, podCidrOf }: FamilyNetwork) => ({
    gateway,
    address: nodeAddress(node),
    podCidr: podCidrOf(node),
  });
  return { bridge: network.bridge, ...within(network), ...(network.ipv6 && { ipv6: within(network.ipv6) }) };
}

/** The command prefix that runs a command on the node. */
export function onNode(machine: NodeMachine): readonly string[] {
  return ["nsenter", ...namespaceFlags(machine), "--"];
}

function namespaceFlags({ runDirectory }: NodeMachine): readonly string[] {
  return ["mount", "uts", "net"].map((kind) => `--${kind}=${join(runDirectory, "ns", kind)}`);
}

export function isOn({ runDirectory }: NodeMachine): boolean {
  return existsSync(join(runDirectory, "ns", "on"));
}

/**
 * Creates the node as after a power cut: nothing is running, and its disk is unchanged. `mountCommand` returns the command
 * that sets up its mounts. Throws AppError `machine.command`.
 */
export async function powerOn(
  machine: NodeMachine,
  mountCommand: (machine: NodeMachine) => readonly string[],
): Promise<void> {
  if (isOn(machine)) return;
  await powerOff(machine);
  const { name, runDirectory, dataDirectory, network } = machine;
  const handles = join(runDirectory, "ns");
  mkdirSync(join(runDirectory, "containerd"), { recursive: true, mode: 0o711 });
  mkdirSync(handles, { recursive: true });
  mkdirSync(dataDirectory, { recursive: true });
  writeFileSync(join(dataDirectory, "resolv.conf"), nodeResolvConf());
  // A mount namespace cannot be pinned by a file on a mount that propagates into it.
  systemCommand("mount", "--bind", handles, handles);
  systemCommand("mount", "--make-private", handles);
  for (const kind of ["mount", "uts", "net"]) writeFileSync(join(handles, kind), "");
  const net = join(handles, "net");
  createMountNamespace(join(handles, "mount"));
  systemCommand("unshare", `--uts=${join(handles, "uts")}`, `--net=${net}`, "hostname", name);
  systemCommand("nsenter", ...namespaceFlags(machine), "--", ...mountCommand(machine));
  const inside = (...words: string[]): void => systemCommand("nsenter", `--net=${net}`, "--", "ip", ...words);
  systemCommand("ip", "link", "add", network.link, "type", "veth", "peer", "name", "eth0", "netns", net);
  systemCommand("ip", "link", "set", network.link, "master", network.bridge, "up");
  inside("link", "set", "lo", "up");
  inside("address", "add", `${network.address}/24`, "dev", "eth0");
  inside("link", "set", "eth0", "up");
  inside("route", "add", "default", "via", network.gateway);
  systemCommand("ip", "route", "replace", network.podCidr, "via", network.address);
  if (network.ipv6 !== undefined) {
    const { address, gateway, podCidr } = network.ipv6;
    inside("address", "add", `${address}/64`, "dev", "eth0", "nodad");
    inside("route", "add", "default", "via", gateway);
    systemCommand("ip", "route", "replace", podCidr, "via", address);
  }
  writeFileSync(join(handles, "on"), "");
}

/**
 * Kills everything on the node and releases its kernel resources. Also works on a partly created node. With `force`,
 * containers first get SIGTERM and a grace period, which that signal ends.
 */
export async function powerOff({ runDirectory, cgroupRoot, network }: NodeMachine, force?: AbortSignal): Promise<void> {
  const handles = join(runDirectory, "ns");
  await endProcesses({ mountHandle: join(handles, "mount"), cgroupRoot }, force);
  removeCgroups(cgroupRoot);
  attempt("ip", "link", "delete", network.link);
  if (existsSync(handles)) {
    for (const kind of readdirSync(handles)) attempt("umount", join(handles, kind));
    attempt("umount", handles);
  }
  rmSync(runDirectory, { recursive: true, force: true });
}
