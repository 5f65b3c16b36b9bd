// The InterPodAffinity score: the pod's preferred terms, and the terms of existing pods that match it. An existing
// pod's required affinity counts as a weak preference.
import { matchingPods, declaringPods } from "../cluster/affinity-terms.ts";
import type { ClusterView } from "../cluster/cluster-view.ts";
import type { DomainCounts } from "../cluster/pod-counts.ts";
import type { PodInfo } from "../cluster/pod-info.ts";
import type { ScorePlugin } from "../framework.ts";
import { normalizeRange } from "./normalize.ts";

export const podAffinityScore: ScorePlugin = {
  name: "InterPodAffinity",
  weight: 2,
  ofCluster: (pod, nodes, view) => {
    const preferences = preferencesAbout(pod, view).filter(({ counts }) => counts.occupied > 0);
    if (preferences.length === 0) return undefined;
    const raw = view.room.take(nodes.length);
    const sums = view.room.take(nodes.length);
    for (const { weight, counts } of preferences) {
      counts.read(nodes, sums);
      for (let i = 0; i < nodes.length; i++) {
        const sum = sums[i] as number;
        if (sum > 0) raw[i] = (raw[i] as number) + weight * sum;
      }
    }
    return normalizeRange(raw);
  },
};

type WeightedCounts = { readonly weight: number; readonly counts: DomainCounts };

function preferencesAbout(pod: PodInfo, view: ClusterView): readonly WeightedCounts[] {
  const own = [
    ...pod.preferredAffinity,
    ...pod.preferredAntiAffinity.map(({ weight, term }) => ({ weight: -weight, term })),
  ].map(({ weight, term }) => ({ weight, counts: view.count(matchingPods(pod, [term], term.topologyKey, view)) }));
  const ofOthers = view
    .termsAbout(pod)
    .flatMap((stated) =>
      stated.weight === undefined ? [] : [{ weight: stated.weight, counts: view.count(declaringPods(stated)) }],
    );
  return [...own, ...ofOthers];
}
