// Reference implementation of preemption, without caching: on each candidate node it removes all lower-priority pods
// and adds back those that still fit.
import type { PodInfo } from "../src/cluster/pod-info.ts";
import type { PreemptionInput } from "../src/preemption.ts";
import { rejectionOf, withCandidate } from "./reference-scheduler.ts";

type Plan = { readonly node: string | undefined; readonly victims: readonly string[] | undefined };

export function referencePreemption({ view, pod, rejections, profile }: PreemptionInput): Plan {
  const world = { cache: view, nodes: view.nodes, profile };
  const candidates = [];
  for (const node of view.nodes) {
    const lower = [...node.pods.values()].filter(({ priority }) => priority < pod.priority);
    if (rejections.get(node.name)?.resolvable !== true || lower.length === 0 || candidates.length === 100) continue;
    const candidateNode = node.with(view.promisedBefore(pod, node.name));
    const fits = (): boolean => rejectionOf(pod, candidateNode, withCandidate(world, candidateNode)) === undefined;
    for (const { key } of lower) candidateNode.remove(key);
    if (!fits()) continue;
    const victims = lower.sort(moreImportant).filter((other) => {
      candidateNode.add(other);
      if (fits()) return false;
      candidateNode.remove(other.key);
      return true;
    });
    candidates.push({ node: node.name, victims });
  }
  const [best] = candidates.sort(
    (a, b) =>
      highest(a.victims) - highest(b.victims) ||
      sum(a.victims) - sum(b.victims) ||
      a.victims.length - b.victims.length ||
      (b.victims[0]?.startedMs ?? 0) - (a.victims[0]?.startedMs ?? 0) ||
      (b.victims[0]?.createdMs ?? 0) - (a.victims[0]?.createdMs ?? 0) ||
      (a.node < b.node ? -1 : 1),
  );
  return { node: best?.node, victims: best?.victims.map(({ key }) => key) };
}

function moreImportant(a: PodInfo, b: PodInfo): number {
  return b.priority - a.priority || a.startedMs - b.startedMs || a.createdMs - b.createdMs;
}

function highest(victims: readonly PodInfo[]): number {
  return victims[0]?.priority ?? Number.NEGATIVE_INFINITY;
}

function sum(victims: readonly PodInfo[]): number {
  return victims.reduce((total, { priority }) => total + priority + 2 ** 31, 0);
}
