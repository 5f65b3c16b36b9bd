// Tracks which nodes are Ready and since when: pod throughput means little if the cluster loses nodes under the load.
import type { ApiClient } from "../apiserver/client.ts";

type Condition = { readonly type: string; readonly status: string; readonly lastTransitionTime: string };
type Node = { readonly metadata: { readonly name: string }; readonly status: { readonly conditions?: Condition[] } };

/** By the node's name. */
export async function readySince(client: ApiClient): Promise<ReadonlyMap<string, string>> {
  const { status, body } = await client.ask("GET", "/api/v1/nodes");
  if (status !== 200) throw new Error(`nodes: ${status}`);
  const since = new Map<string, string>();
  for (const node of (JSON.parse(String(body)) as { items: readonly Node[] }).items) {
    const ready = node.status.conditions?.find(({ type }) => type === "Ready");
    if (ready?.status === "True") since.set(node.metadata.name, ready.lastTransitionTime);
  }
  return since;
}

/** How many nodes have been Ready without a break since `before` was read by `readySince`. */
export async function countStillReady(client: ApiClient, before: ReadonlyMap<string, string>): Promise<number> {
  const now = await readySince(client);
  return [...before].filter(([name, time]) => now.get(name) === time).length;
}
