// How simulated nodes are spread over processes: a few have a kubelet each, thousands are played many to a process.

type Nodes = { readonly nodes: number };

/** A cluster of more nodes has them simulated as wholes, without kubelets. */
export const kubeletsMax = 40;

/** What one process of whole nodes plays. */
export const nodesPerProcess = 5_000;

export function hasKubelets({ nodes }: Nodes): boolean {
  return nodes <= kubeletsMax;
}

export function nodeProcesses(options: Nodes): number {
  return hasKubelets(options) ? options.nodes : Math.ceil(options.nodes / nodesPerProcess);
}
