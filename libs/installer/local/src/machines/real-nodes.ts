// The nodes of a local cluster that run real containers. They are created before its processes start and removed after
// those exit, or later if the supervisor was killed.
import { chmodSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { AppError } from "@keelson/base";
import { findProgram, type Layout } from "@keelson/supervisor";
import {
  addStandardPlugins,
  sharedCniFolder,
  cniFolder,
  containerdConfig,
  keepingRegistrySection,
  mayProtectFromOom,
  mirrorConfig,
} from "@keelson/components";
import type { ClusterIdentity } from "../cluster-file.ts";
import { removeBridgeForwarding } from "./bridge-forwarding.ts";
import { hostMountsOf } from "./host-mounts.ts";
import { removeBridge } from "./machine-bridge.ts";
import { machineNetwork, type MachineNetwork } from "./machine-network.ts";
import { ownRootCommand } from "./node-disk.ts";
import { nodeAddresses, type NodeMachine, powerOff, powerOn } from "./node-machine.ts";
import { removeCgroups } from "./node-processes.ts";

export type RealNodes = {
  readonly network: MachineNetwork;
  readonly machines: readonly NodeMachine[];
  /** Returns the command that sets up a node's mounts. */
  readonly mountCommand: (machine: NodeMachine) => readonly string[];
  /** Images that every node has from the start. */
  readonly images: readonly NodeImage[];
  /** The preloaded image that responds to HTTP with its pod's name, and its port. */
  readonly sample: { readonly image: string; readonly port: number };
  /** `--registry-mirror` was emptied. Without that, a hosts.toml of the user or of an earlier release stays. */
  readonly isMirrorRemoved?: boolean;
  /** The OTLP collector at an address that nodes can reach. */
  readonly otlpEndpoint?: string | undefined;
  /** The HTTP proxy for image pulls, likewise. */
  readonly proxyEnvironment?: Readonly<Record<string, string>>;
};

export type NodeImage = { readonly reference: string; readonly archive: string };

/** Describes a cluster's nodes without creating them; undefined when they are simulated. */
export function realNodesOf(
  identity: ClusterIdentity,
  layout: Layout,
  images: readonly NodeImage[],
): RealNodes | undefined {
  const { nodes, runtime, network: index = 0, ipFamilies } = identity.options;
  if (runtime !== "containerd") return undefined;
  const network = machineNetwork(index, ipFamilies);
  const machines = Array.from({ length: nodes }, (_, i): NodeMachine => {
    const name = `node-${i + 1}`;
    return {
      name,
      runDirectory: join(runRoot(identity), name),
      dataDirectory: layout.data(name),
      cgroupRoot: `/keelson/${identity.token}/${name}`,
      hasNetworkAddOn: identity.options.disabled?.includes("pod-network") === true,
      network: { ...nodeAddresses(network, i + 1), link: `${network.bridge}n${i + 1}` },
    };
  });
  const web = images.find(({ reference }) => /\/web:/.test(reference));
  const isMirrorRemoved = identity.options.registryMirror === "";
  const mountCommand = (machine: NodeMachine) =>
    ownRootCommand(machine, hostMountsOf(machine, identity.options, layout));
  return {
    network,
    machines,
    mountCommand,
    images,
    isMirrorRemoved,
    sample: { image: web?.reference ?? "", port: 80 },
  };
}

/** Short, because it contains sockets. Like the namespaces that it holds, it does not survive a reboot. */
function runRoot({ token }: ClusterIdentity): string {
  return join("/run/keelson", token);
}

export async function powerOnAll(nodes: RealNodes, registryMirror: string | undefined): Promise<void> {
  for (const machine of nodes.machines) {
    writeRuntimeConfig(nodes, machine, registryMirror);
    await powerOn(machine, nodes.mountCommand);
  }
}

/** `force` is as for `powerOff`. */
export async function powerOffAll({ network, machines }: RealNodes, force?: AbortSignal): Promise<void> {
  await Promise.all(machines.map((machine) => powerOff(machine, force)));
  removeBridge(network);
  await removeBridgeForwarding(network);
  for (const machine of machines.slice(0, 1)) {
    removeCgroups(dirname(machine.cgroupRoot));
    rmSync(dirname(machine.runDirectory), { recursive: true, force: true });
  }
}

function writeRuntimeConfig(
  { images, isMirrorRemoved }: RealNodes,
  machine: NodeMachine,
  mirror: string | undefined,
): void {
  const { dataDirectory, hasNetworkAddOn = false } = machine;
  const [cni, runc] = [cniFolder(), findProgram("runc")];
  const pause = images.find(({ reference }) => /\/pause:/.test(reference));
  if (cni === undefined || runc === undefined || pause === undefined)
    throw new AppError("local.no-containers", "runc, the CNI plug-ins or the pause image are missing");
  const folder = join(dataDirectory, "etc/containerd");
  mkdirSync(join(folder, "certs.d", "_default"), { recursive: true });
  // Containers that do not run as root must be able to read the node's root.
  chmodSync(dataDirectory, 0o755);
  if (hasNetworkAddOn) {
    addStandardPlugins(cni, join(dataDirectory, sharedCniFolder));
    rmSync(join(dataDirectory, "etc/cni/net.d/10-keelson.conflist"), { force: true });
  }
  const config = containerdConfig({
    sandboxImage: pause.reference,
    cniFolder: hasNetworkAddOn ? sharedCniFolder : cni,
    runc,
    restrictOomScore: !mayProtectFromOom(),
  });
  const configFile = join(folder, "config.toml");
  writeFileSync(configFile, keepingRegistrySection(configFile, config));
  const mirrorFile = join(folder, "certs.d", "_default", "hosts.toml");
  if (mirror !== undefined) writeFileSync(mirrorFile, mirrorConfig(mirror));
  else if (isMirrorRemoved === true) rmSync(mirrorFile, { force: true });
}

/** Removes what is left of a cluster's nodes in the kernel, even if its supervisor was killed. */
export async function clearNodes(identity: ClusterIdentity, layout: Layout, force: AbortSignal): Promise<void> {
  const root = runRoot(identity);
  if (identity.options.runtime !== "containerd" || !existsSync(root)) return;
  // An earlier run may have had more nodes.
  const nodes = Math.max(identity.options.nodes, ...readdirSync(root).map((name) => Number(name.replace("node-", ""))));
  const left = realNodesOf({ ...identity, options: { ...identity.options, nodes } }, layout, []);
  if (left !== undefined) await powerOffAll(left, force);
}
