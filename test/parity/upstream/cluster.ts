// A cluster of upstream's programs with real containers, laid out like one of `keelson up`: the control plane on the
// host, and each node in its own namespaces behind a bridge, with the same addresses. The caller must be root, in a
// network namespace of its own.
import { join } from "node:path";
import { findProgram } from "@keelson/supervisor";
import { ensureBridge, removeBridge } from "../../../libs/installer/local/src/machines/machine-bridge.ts";
import {
  type IpFamilyName,
  machineNetwork,
  type MachineNetwork,
} from "../../../libs/installer/local/src/machines/machine-network.ts";
import { nodeAddresses } from "../../../libs/installer/local/src/machines/node-machine.ts";
import { removeCgroups } from "../../../libs/installer/local/src/machines/node-processes.ts";
import { addOnPrograms, startAddOns } from "./add-ons.ts";
import { startControlPlane } from "./control-plane.ts";
import { type NodeOptions, UpstreamNode } from "./node.ts";
import { Programs } from "./programs.ts";

export type UpstreamCluster = {
  /** Holds the logs, the configuration and the nodes' disks. */
  readonly directory: string;
  readonly kubeconfig: string;
  readonly network: MachineNetwork;
  readonly programs: Programs;
  readonly nodes: readonly UpstreamNode[];
  readonly powerOnNodes: () => Promise<void>;
  readonly stop: () => Promise<void>;
};

export type UpstreamOptions = Pick<NodeOptions, "imageArchives" | "registryMirror"> & {
  readonly nodes: number;
  readonly ipFamilies?: readonly IpFamilyName[] | undefined;
  /** The parent of the nodes' cgroups. */
  readonly cgroupRoot: string;
  /** False leaves out DNS, ingress and network policies. */
  readonly hasAddOns?: boolean;
  readonly apiserverFlags?: readonly string[];
};

const needed = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"];

export function missingPrograms(): readonly string[] {
  return [...needed, ...addOnPrograms, "iptables", "openssl"].filter((program) => findProgram(program) === undefined);
}

/** Resolves when all programs are started. The nodes become Ready a few seconds later. */
export async function startUpstream(directory: string, options: UpstreamOptions): Promise<UpstreamCluster> {
  const network = machineNetwork(0, options.ipFamilies);
  const programs = new Programs(directory);
  ensureBridge(network);
  const kubeconfig = await startControlPlane(directory, { network, programs, apiserverFlags: options.apiserverFlags });
  const nodes = Array.from({ length: options.nodes }, (_, i) => {
    const name = `node-${i + 1}`;
    const machine = {
      name,
      runDirectory: join("/run/upstream", name),
      dataDirectory: join(directory, name),
      cgroupRoot: `${options.cgroupRoot}/${name}`,
      network: { ...nodeAddresses(network, i + 1), link: `${network.bridge}n${i + 1}` },
    };
    return new UpstreamNode(machine, { ...options, kubeconfig, network, programs });
  });
  const cluster: UpstreamCluster = {
    directory,
    kubeconfig,
    network,
    programs,
    nodes,
    powerOnNodes: async () => {
      await Promise.all(nodes.map((node) => node.powerOn()));
      if (options.hasAddOns !== false) await startAddOns(cluster);
    },
    stop: async () => {
      await programs.killAll();
      await Promise.all(nodes.map((node) => node.powerOff()));
      removeCgroups(options.cgroupRoot);
      removeBridge(network);
    },
  };
  await cluster.powerOnNodes();
  return cluster;
}
