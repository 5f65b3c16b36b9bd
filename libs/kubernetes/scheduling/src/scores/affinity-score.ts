// The InterPodAffinity score: the pod's preferred terms, and the terms of existing pods that match it. An existing
// pod's required affinity counts as a weak preference.
import { matchingPods, declaringPods } from "../cluster/affinity-terms.ts";
import type { ClusterView } from "../cluster/cluster-view.ts";
import type { DomainCounts } from "../cluster/pod-counts.ts";
import type { PodInfo } from "../cluster/pod-info.ts";
import type { ScorePlugin } from "../framework.ts";
import { normalizeRange } from "./normalize.ts";

export type AffinityScoring = {
  /** The weight of an existing pod's required affinity. */
  readonly hardPodAffinityWeight: number;
  /** Scores only pods that have preferred terms of their own. */
  readonly ignorePreferredTermsOfExistingPods: boolean;
};

export function podAffinityScore(scoring: AffinityScoring): ScorePlugin {
  return {
    name: "InterPodAffinity",
    weight: 2,
    ofCluster: (pod, nodes, view) => {
      const preferences = preferencesAbout(pod, view, scoring).filter(({ counts }) => counts.occupied > 0);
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
}

type WeightedCounts = { readonly weight: number; readonly counts: DomainCounts };

function preferencesAbout(pod: PodInfo, view: ClusterView, scoring: AffinityScoring): readonly WeightedCounts[] {
  const own = [
    ...pod.preferredAffinity,
    ...pod.preferredAntiAffinity.map(({ weight, term }) => ({ weight: -weight, term })),
  ].map(({ weight, term }) => ({ weight, counts: view.count(matchingPods(pod, [term], term.topologyKey, view)) }));
  if (own.length === 0 && scoring.ignorePreferredTermsOfExistingPods) return own;
  const ofOthers = view.termsAbout(pod).flatMap((stated) => {
    const weight = stated.weight === "required" ? scoring.hardPodAffinityWeight : (stated.weight ?? 0);
    return weight === 0 ? [] : [{ weight, counts: view.count(declaringPods(stated)) }];
  });
  return [...own, ...ofOthers];
}
