// A node of a local cluster: a machine of its own as far as containers can tell. It has its own network, host name and
// mounts, so that a runtime, a kubelet and their files stand where they stand on any host, and several nodes fit on one
// machine. What it is made of lives in the kernel: three namespaces, held by files under /run. Switching it off ends
// every process in it and takes its mounts and links with it.
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeResolvConf } from "./resolv-conf.ts";
import { type Ending, endProcesses, removeCgroups } from "./node-processes.ts";
import { attempt, systemCommand } from "./system-command.ts";

export type NodeMachine = {
  readonly name: string;
  /** Where the kernel's handles on it are; goes with the machine's next start. */
  readonly runDirectory: string;
  /** What outlives a restart: images, volumes, logs. */
  readonly dataDirectory: string;
  /** Below which all its containers run. */
  readonly cgroupRoot: string;
  readonly network: {
    readonly bridge: string;
    readonly gateway: string;
    readonly address: string;
    /** Name of the link's end on the machine's side; at most 15 characters. */
    readonly link: string;
    readonly podCidr: string;
  };
};

/** Folders of a host that each node has for itself. The data directory keeps them. */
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

/** $1: name, $2: data directory, $3: run directory; then the folders. */
const furnish = `
set -e
name=$1 data=$2 run=$3
shift 3
hostname "$name"
mount --make-rshared /
mkdir -p /run/containerd /run/netns
mount --bind "$run/containerd" /run/containerd
mount -t tmpfs -o mode=755 keelson /run/netns
mount --bind "$data/resolv.conf" /etc/resolv.conf
for folder in "$@"; do
  mkdir -p "$folder" "$data$folder"
  mount --bind "$data$folder" "$folder"
done
`;

/** The words to put before a command that is to run on the node. */
export function onNode({ runDirectory }: NodeMachine): readonly string[] {
  const handle = (kind: string): string => `--${kind}=${join(runDirectory, "ns", kind)}`;
  return ["nsenter", handle("mount"), handle("uts"), handle("net"), "--"];
}

export function isOn({ runDirectory }: NodeMachine): boolean {
  return existsSync(join(runDirectory, "ns", "on"));
}

/** Makes the node, as after a power cut: nothing runs on it, its disk is as it was. Throws AppError `machine.command`. */
export async function switchOn(machine: NodeMachine): Promise<void> {
  if (isOn(machine)) return;
  await switchOff(machine);
  const { name, runDirectory, dataDirectory, network } = machine;
  const handles = join(runDirectory, "ns");
  mkdirSync(join(runDirectory, "containerd"), { recursive: true, mode: 0o711 });
  mkdirSync(handles, { recursive: true });
  mkdirSync(dataDirectory, { recursive: true });
  writeFileSync(join(dataDirectory, "resolv.conf"), nodeResolvConf());
  // A namespace of mounts cannot be held by a file that would be copied into it.
  systemCommand("mount", "--bind", handles, handles);
  systemCommand("mount", "--make-private", handles);
  for (const kind of ["mount", "uts", "net"]) writeFileSync(join(handles, kind), "");
  const unshare = ["mount", "uts", "net"].map((kind) => `--${kind}=${join(handles, kind)}`);
  const folders = ["sh", name, dataDirectory, runDirectory, ...ownFolders];
  systemCommand("unshare", ...unshare, "--propagation", "private", "sh", "-c", furnish, ...folders);
  const net = join(handles, "net");
  const inside = (...words: string[]): void => systemCommand("nsenter", `--net=${net}`, "--", "ip", ...words);
  systemCommand("ip", "link", "add", network.link, "type", "veth", "peer", "name", "eth0", "netns", net);
  systemCommand("ip", "link", "set", network.link, "master", network.bridge, "up");
  inside("link", "set", "lo", "up");
  inside("address", "add", `${network.address}/24`, "dev", "eth0");
  inside("link", "set", "eth0", "up");
  inside("route", "add", "default", "via", network.gateway);
  systemCommand("ip", "route", "replace", network.podCidr, "via", network.address);
  writeFileSync(join(handles, "on"), "");
}

/** Ends everything on the node and gives back what the kernel holds of it. Works on what is half made, too. */
export async function switchOff(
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
