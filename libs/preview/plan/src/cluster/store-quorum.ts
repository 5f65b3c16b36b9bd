// What is left of the control plane without some nodes. The machines' reports name the store's members and their state, as in
// `keelson status`. In any other cluster, each node of the control plane counts as a member.
import type { Node } from "@keelson/api";
import { clusterStatusOf } from "@keelson/machine/cluster-status";
import { listed } from "../wording.ts";

/** Without the nodes in question, nothing can be written, so no pod is evicted, created or scheduled. */
export type QuorumLoss = {
  /** Those of the nodes in question that it needs. */
  readonly nodes: readonly string[];
  /** A sentence such as "the store has no quorum: 1 of 3 members is left (cp-1 is down already)". */
  readonly text: string;
};

/** Undefined if the control plane still works without the nodes `gone`, or if no node belongs to it. */
export function quorumLossOf(nodes: readonly Node[], gone: ReadonlySet<string>): QuorumLoss | undefined {
  const { machines, store } = clusterStatusOf({ server: "", nodes, unreachable: new Set(), hasQuorum: true });
  const running = [...store.up, ...store.unknown];
  const needed = running.filter((name) => gone.has(name));
  if (needed.length === 0) return undefined;
  const left = running.filter((name) => !gone.has(name));
  const down = store.voters.filter((name) => !running.includes(name));
  const already = down.length === 0 ? "" : ` (${listed(down)} ${down.length === 1 ? "is" : "are"} down already)`;
  if (left.length * 2 <= store.voters.length) {
    const count = `${left.length} of ${store.voters.length} members ${left.length === 1 ? "is" : "are"} left`;
    return { nodes: needed, text: `the store has no quorum: ${count}${already}` };
  }
  const hasApiServer = machines.some(({ name, role }) => role === "control-plane" && left.includes(name));
  return hasApiServer ? undefined : { nodes: needed, text: `no API server is left${already}` };
}
