// A node of a local cluster, which looks like a separate machine to containers. It has its own network, UTS and mount
// namespaces, pinned by files under /run, so the runtime and the kubelet use their usual paths and several nodes fit on
// one host. Powering it off kills all its processes and removes its mounts and links.
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FamilyNetwork, MachineNetwork } from "./machine-network.ts";
import { createMountNamespace } from "./mount-namespace.ts";
import { nodeResolvConf } from "./resolv-conf.ts";
import { type Ending, endProcesses, removeCgroups } from "./node-processes.ts";
import { attempt, systemCommand } from "./system-command.ts";

export type NodeMachine = {
  readonly name: string;
  /** Holds the namespace files; it does not survive a reboot of the host. */
  readonly runDirectory: string;
  /** What outlives a restart: images, volumes, logs. */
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

/** Host directories of which each node has its own copy, stored in the data directory. */
const ownFolders = [
  "/etc/cni/net.d",
  "/etc/containerd",
  "/etc/kubernetes",
  "/var/lib/cni",
  "/var/lib/containerd",
  "/var/lib/kubelet",
  "/var/lib/keelson",
  "/var/log/containers",
  "/var/log/pods",
] as const;

/** Where network add-ons keep files of one node: the plug-ins, and the state of Flannel, Calico and Cilium. */
const networkAddOnFolders = ["/opt/cni/bin", "/run/flannel", "/run/calico", "/run/cilium", "/var/lib/calico"] as const;

/**
 * $1: name, $2: data directory, $3: run directory; then the folders. /var/lib is the node's own, since drivers keep their state
 * there. The directories that the host has in it stay visible, unless the node has files under the same name.
 */
const setupScript = `
set -e
name=$1 data=$2 run=$3
shift 3
hostname "$name"
mkdir -p "$data/var/lib" "$run/var-lib"
mount --bind "$data/var/lib" "$run/var-lib"
for shared in /var/lib/*; do
  own="$run/var-lib/\${shared##*/}"
  if [ -d "$shared" ] && mkdir -p "$own" && [ -z "$(ls -A "$own")" ]; then mount --rbind "$shared" "$own"; fi
done
mount --move "$run/var-lib" /var/lib
mount --make-rshared /
mkdir -p /run/containerd /run/netns /run/keelson-pod-network
mount --bind "$run/containerd" /run/containerd
mount -t tmpfs -o mode=755 keelson /run/netns
mount -t tmpfs -o mode=700 keelson /run/keelson-pod-network
mount --bind "$data/resolv.conf" /etc/resolv.conf
for folder in "$@"; do
  mkdir -p "$folder" "$data$folder"
  mount --bind "$data$folder" "$folder"
done
`;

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
 * Creates the node as after a power cut: nothing is running, and its disk is unchanged. Throws AppError
 * `machine.command`.
 */
export async function powerOn(machine: NodeMachine): Promise<void> {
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
  systemCommand("unshare", `--uts=${join(handles, "uts")}`, `--net=${net}`, "true");
  rmSync(join(dataDirectory, "run"), { recursive: true, force: true });
  const addOnFolders = machine.hasNetworkAddOn === true ? networkAddOnFolders : [];
  const folders = ["sh", name, dataDirectory, runDirectory, ...ownFolders, ...addOnFolders];
  systemCommand("nsenter", ...namespaceFlags(machine), "--", "sh", "-c", setupScript, ...folders);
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

/** Kills everything on the node and releases its kernel resources. Also works on a partly created node. */
export async function powerOff(
  { runDirectory, cgroupRoot, network }: NodeMachine,
  ending: Ending = "power-cut",
): Promise<void> {
  const handles = join(runDirectory, "ns");
  await endProcesses({ mountHandle: join(handles, "mount"), cgroupRoot }, ending);
  removeCgroups(cgroupRoot);
  attempt("ip", "link", "delete", network.link);
  if (existsSync(handles)) {
    for (const kind of readdirSync(handles)) attempt("umount", join(handles, kind));
    attempt("umount", handles);
  }
  rmSync(runDirectory, { recursive: true, force: true });
}

/** Deletes the images, volumes and logs of a node that is off. Its configuration stays, so that it can be started again. */
export function eraseDisk({ dataDirectory }: NodeMachine): void {
  rmSync(join(dataDirectory, "var"), { recursive: true, force: true });
}
