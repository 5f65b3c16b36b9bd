// NodeResourcesFit: compares requests with the node's remaining allocatable. Limits and actual usage are ignored.
import type { Amounts } from "../cluster/amounts.ts";
import type { NodeView } from "../cluster/node-state.ts";
import type { PodNeeds } from "../cluster/pod-info.ts";
import type { FilterPlugin, Rejection } from "../framework.ts";

/** Extended resources that are not checked: by name, or by the part before the slash. */
export type IgnoredResources = { readonly names: readonly string[]; readonly groups: readonly string[] };

export function nodeResourcesFit({ names, groups }: IgnoredResources): FilterPlugin {
  const isIgnored = (name: string): boolean =>
    name.includes("/") && (names.includes(name) || groups.includes(name.slice(0, name.indexOf("/"))));
  return {
    name: "NodeResourcesFit",
    helpedBy: ["node-added", "node-changed", "pod-removed", "pod-changed"],
    ofNode: ({ request, deviceResources }) => {
      const checked =
        request.scalars.size === 0
          ? request
          : { ...request, scalars: new Map([...request.scalars].filter(([name]) => !isIgnored(name))) };
      return (node) => shortage(checked, node, deviceResources);
    },
  };
}

function shortage(
  request: Amounts,
  node: NodeView,
  deviceResources: PodNeeds["deviceResources"],
): Rejection | undefined {
  const reasons: string[] = [];
  let resolvable = true;
  const need = (name: string, wanted: number, used: number, allocatable: number): void => {
    if (wanted === 0 || wanted <= allocatable - used) return;
    reasons.push(`Insufficient ${name}`);
    if (wanted > allocatable) resolvable = false;
  };
  if (node.pods.size + 1 > node.podsMax) reasons.push("Too many pods");
  need("cpu", request.cpuMilli, node.requested.cpuMilli, node.allocatable.cpuMilli);
  need("memory", request.memory, node.requested.memory, node.allocatable.memory);
  need(
    "ephemeral-storage",
    request.ephemeralStorage,
    node.requested.ephemeralStorage,
    node.allocatable.ephemeralStorage,
  );
  for (const [name, wanted] of request.scalars) {
    const allocatable = node.allocatable.scalars.get(name) ?? 0;
    // DynamicResources looks for devices on a node that does not advertise the resource.
    if (allocatable === 0 && deviceResources?.has(name) === true) continue;
    need(name, wanted, node.requested.scalars.get(name) ?? 0, allocatable);
  }
  return reasons.length === 0 ? undefined : { plugin: "NodeResourcesFit", reasons, resolvable };
}
