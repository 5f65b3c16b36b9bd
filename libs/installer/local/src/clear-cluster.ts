// Removes what a local cluster left behind when its supervisor was killed: processes, and the namespaces of its nodes.
import { existsSync } from "node:fs";
import { layoutOf, stopLeftovers } from "@keelson/supervisor";
import { loadIdentity } from "./cluster-file.ts";
import { clearNodes } from "./machines/real-nodes.ts";

/**
 * Stops every process of a data directory that has no supervisor any more; returns the names of what was found.
 * `isForced`: containers get no grace period.
 */
export async function clearCluster(dataDir: string, isForced = false): Promise<string[]> {
  const layout = layoutOf(dataDir);
  const left = await stopLeftovers(layout.processesFile, dataDir);
  const force = isForced ? AbortSignal.abort() : new AbortController().signal;
  if (existsSync(layout.clusterFile)) await clearNodes(loadIdentity(layout.clusterFile), layout, force);
  return left;
}
