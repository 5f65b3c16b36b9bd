// The InterPodAffinity filter: the pod's required affinity and anti-affinity, and the required anti-affinity of
// existing pods. Two nodes are in the same domain if they have the same value for the term's topology key.
import { matchingPods, declaringPods, termMatches } from "../cluster/affinity-terms.ts";
import type { DomainCounts } from "../cluster/pod-counts.ts";
import { reject, type FilterPlugin } from "../framework.ts";

const name = "InterPodAffinity";
const unmetAffinity = reject(name, "node(s) didn't match pod affinity rules", false);
const unmetAntiAffinity = reject(name, "node(s) didn't match pod anti-affinity rules", true);
const existingAntiAffinity = reject(name, "node(s) didn't satisfy existing pods anti-affinity rules", true);

export const interPodAffinity: FilterPlugin = {
  name,
  helpedBy: ["node-added", "node-changed", "pod-removed", "pod-placed", "pod-changed"],
  ofCluster: (pod, view) => {
    const { requiredAffinity, requiredAntiAffinity } = pod;
    const refusals = view.termsAbout(pod).filter(({ weight }) => weight === undefined);
    if (requiredAffinity.length + requiredAntiAffinity.length + refusals.length === 0) return undefined;
    // An existing pod satisfies the affinity only if it matches all terms.
    const near = requiredAffinity.map(({ topologyKey }) =>
      view.count(matchingPods(pod, requiredAffinity, topologyKey, view)),
    );
    // The first pod of a group with affinity to itself may go to any node that has the topology labels.
    const isFirst =
      near.every(({ occupied }) => occupied === 0) &&
      requiredAffinity.every((term) => termMatches(pod, term, pod, view));
    const isNear = (counts: DomainCounts, slot: number): boolean =>
      isFirst ? counts.domainOf(slot) >= 0 : counts.at(slot) > 0;
    const refused = [
      ...requiredAntiAffinity.map((term) => ({
        counts: view.count(matchingPods(pod, [term], term.topologyKey, view)),
        rejection: unmetAntiAffinity,
      })),
      ...refusals.map((stated) => ({ counts: view.count(declaringPods(stated)), rejection: existingAntiAffinity })),
    ].filter(({ counts }) => counts.occupied > 0);
    return (slot) => {
      for (let i = 0; i < near.length; i++) if (!isNear(near[i] as DomainCounts, slot)) return unmetAffinity;
      for (let i = 0; i < refused.length; i++) if ((refused[i]?.counts.at(slot) ?? 0) > 0) return refused[i]?.rejection;
      return undefined;
    };
  },
};
