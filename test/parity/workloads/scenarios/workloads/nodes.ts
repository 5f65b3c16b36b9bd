// Labels and taints of nodes. Their key is the scenario's namespace, and they are removed when the scenario ends.
import type { Pod, PodSpec } from "@keelson/api";
import type { Context } from "../../scenario.ts";

export async function labelNode(t: Context, node: string, value: string): Promise<void> {
  const set = (to: string | null): Promise<unknown> =>
    t.patch("Node", node, { metadata: { labels: { [t.namespace]: to } } });
  t.atEnd(() => set(null));
  await set(value);
}

/** A taint affects every pod, so the scenario must run `alone`. */
export async function taintNode(t: Context, node: string, effect: string): Promise<void> {
  t.atEnd(() => untaintNode(t, node));
  await t.patch("Node", node, { spec: { taints: [{ key: t.namespace, value: "yes", effect }] } });
}

export async function untaintNode(t: Context, node: string): Promise<void> {
  await t.patch("Node", node, { spec: { taints: null } });
}

export function pinnedTo(node: string): Pick<PodSpec, "affinity"> {
  const nodeSelectorTerms = [{ matchFields: [{ key: "metadata.name", operator: "In", values: [node] }] }];
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
}

/** The node of a daemon pod, scheduled or not. */
export function pinnedNode({ spec }: Pod): string {
  const [term] = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  return term?.matchFields?.[0]?.values?.[0] ?? "";
}
