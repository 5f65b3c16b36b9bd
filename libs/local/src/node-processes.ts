// How simulated nodes are spread over processes: one kubelet each in small clusters, thousands per process in large
// ones.

type Nodes = { readonly nodes: number };

/** In a larger cluster, whole nodes are simulated, without kubelets. */
export const kubeletsMax = 40;

/** How many nodes one such process simulates. */
export const nodesPerProcess = 5_000;

export function hasKubelets({ nodes }: Nodes): boolean {
  return nodes <= kubeletsMax;
}

export function nodeProcesses(options: Nodes): number {
  return hasKubelets(options) ? options.nodes : Math.ceil(options.nodes / nodesPerProcess);
}
