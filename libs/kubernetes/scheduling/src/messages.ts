// The messages for a pod that stays Pending, identical to upstream's.
import type { Rejections } from "./rejections.ts";

/**
 * Builds `0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable.`, followed by the preemption
 * result if there is one.
 */
export function unschedulableMessage(
  nodes: number,
  { counts }: Pick<Rejections, "counts">,
  preemption: string | undefined,
): string {
  if (nodes === 0) return "no nodes available to schedule pods";
  const ofPod = counts.keys().find((rejection) => rejection.isOfPod === true);
  const each = [...counts].flatMap(([{ reasons }, count]) => reasons.map((reason) => [reason, count] as const));
  const reasons = ofPod === undefined ? histogram(each) : ofPod.reasons.join(", ");
  const head = `0/${nodes} nodes are available: ${reasons}.`;
  return preemption === undefined ? head : `${head} preemption: ${preemption}`;
}

/** Summarizes why preemption cannot help, with a node count per reason. */
export function preemptionMessage(nodes: number, unhelpful: number, noVictims: number): string {
  const reasons = histogram([
    ["No preemption victims found for incoming pod", noVictims],
    ["Preemption is not helpful for scheduling", unhelpful],
  ]);
  return `0/${nodes} nodes are available: ${reasons}.`;
}

export const preemptionNeverMessage = "not eligible due to preemptionPolicy=Never.";

function histogram(reasons: Iterable<readonly [reason: string, nodes: number]>): string {
  const counts = new Map<string, number>();
  for (const [reason, nodes] of reasons) counts.set(reason, (counts.get(reason) ?? 0) + nodes);
  return [...counts]
    .filter(([, nodes]) => nodes > 0)
    .map(([reason, nodes]) => `${nodes} ${reason}`)
    .sort()
    .join(", ");
}
