// The two clusters behind one interface.
import { basename, join } from "node:path";
import { ensureImages } from "@keelson/images";
import { type IpFamilyName, machineNetwork } from "../../../../libs/installer/local/src/machines/machine-network.ts";
import { onNode } from "../../../../libs/installer/local/src/machines/node-machine.ts";
import { keelson, smallControlPlane, startLocalCluster } from "../../../e2e/local-cluster.ts";
import { startUpstream } from "../../upstream/cluster.ts";
import type { ClusterNode, Restart } from "../scenario.ts";
import type { Job } from "./isolation.ts";
import { registryPort } from "./registry.ts";

export type Cluster = {
  readonly kubeconfig: string;
  /** The command prefix that runs a command on the node. */
  readonly enter: (node: string) => readonly string[];
  /** Kills this on every node. */
  readonly kill: (what: Restart) => Promise<void>;
  readonly start: (what: Restart) => Promise<void>;
  readonly stop: () => Promise<void>;
};

const network = machineNetwork(0);

export const nodes: readonly [ClusterNode, ClusterNode] = [
  { name: "node-1", address: network.nodeAddress(1) },
  { name: "node-2", address: network.nodeAddress(2) },
];

export function startCluster({ side, directory, dualStack }: Job): Promise<Cluster> {
  const families: readonly IpFamilyName[] =
    dualStack === undefined ? ["IPv4"] : dualStack === "IPv4" ? ["IPv4", "IPv6"] : ["IPv6", "IPv4"];
  return side === "upstream" ? upstreamCluster(directory, families) : keelsonCluster(directory, families);
}

async function upstreamCluster(directory: string, ipFamilies: readonly IpFamilyName[]): Promise<Cluster> {
  const images = await ensureImages(join(directory, "images"));
  const cluster = await startUpstream(directory, {
    nodes: nodes.length,
    ipFamilies,
    cgroupRoot: `/${basename(directory)}`,
    imageArchives: images.map(({ archive }) => archive),
    registryMirror: `http://${network.gateway}:${registryPort}`,
  });
  return {
    kubeconfig: cluster.kubeconfig,
    enter: (name) => cluster.nodes.flatMap(({ machine }) => (machine.name === name ? onNode(machine) : [])),
    kill: async (what) => {
      const program = what === "runtime" ? "containerd" : what;
      await Promise.all(cluster.nodes.map((node) => (what === "node" ? node.powerOff() : node.kill(program))));
    },
    start: async (what) => {
      if (what === "node") return cluster.powerOnNodes();
      for (const node of cluster.nodes) await (what === "runtime" ? node.startRuntime() : node.startKubelet());
    },
    stop: cluster.stop,
  };
}

async function keelsonCluster(directory: string, ipFamilies: readonly IpFamilyName[]): Promise<Cluster> {
  const mirror = `--registry-mirror=http://${network.gateway}:${registryPort}`;
  // Upstream has no load balancer; the scenarios write the addresses themselves.
  const flags = [
    ...smallControlPlane,
    `--nodes=${nodes.length}`,
    "--runtime=containerd",
    "--disable=load-balancer",
    "--share-path=/mnt",
    `--ip-families=${ipFamilies.join(",")}`,
    mirror,
  ];
  const cluster = await startLocalCluster(flags, directory);
  const command = async (...words: readonly string[]): Promise<void> => {
    const { code, err } = await keelson(...words, "--data-dir", directory);
    if (code !== 0) throw new Error(`keelson ${words.join(" ")}: ${err}`);
  };
  const processesOf = (what: Restart) =>
    cluster.report.processes.filter(({ kind }) => kind === (what === "runtime" ? "runtime" : "node"));
  const forAll = async (verb: "stop" | "start", what: Restart): Promise<void> => {
    const force = verb === "stop" ? ["--force"] : [];
    if (what === "node") await Promise.all(nodes.map(({ name }) => command("node", verb, ...force, name)));
    else await Promise.all(processesOf(what).map(({ name }) => command(verb, name)));
  };
  return {
    kubeconfig: cluster.report.kubeconfig ?? "",
    enter: (name) => cluster.report.nodes.find((node) => node.name === name)?.enter ?? [],
    kill: (what) => forAll("stop", what),
    start: (what) => forAll("start", what),
    stop: () => cluster.down(),
  };
}
