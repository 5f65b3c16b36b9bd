// What an upstream cluster gets beyond Kubernetes' own programs.
import type { UpstreamCluster } from "./cluster.ts";

/** Runs once the control plane is ready, and again after the nodes were powered on. */
export async function startAddOns(_cluster: UpstreamCluster): Promise<void> {}
