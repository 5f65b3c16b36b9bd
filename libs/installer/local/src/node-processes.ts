// How simulated nodes are spread over processes: one kubelet each in small clusters, thousands per process in large
// ones.

type Nodes = { readonly nodes: number; readonly isFork?: boolean | undefined };

/** The names and sizes of a fork's nodes, in its data directory. */
export const forkNodesFile = "fork-nodes.json";

/** In a larger cluster, whole nodes are simulated, without kubelets. */
export const kubeletsMax = 40;

/** How many nodes one such process simulates. */
export const nodesPerProcess = 5_000;

/** A fork has none, because a kubelet would act on the host: mount volumes, and run probes. */
export function hasKubelets({ nodes, isFork }: Nodes): boolean {
  return nodes <= kubeletsMax && isFork !== true;
}

export function nodeProcesses(options: Nodes): number {
  return hasKubelets(options) ? options.nodes : Math.ceil(options.nodes / nodesPerProcess);
}
