// Scores for preferred node affinity, PreferNoSchedule taints and image locality.
import { nodeMatchesTerm, type PreferredSchedulingTerm, tolerates } from "@keelson/api";
import type { ScorePlugin } from "../framework.ts";
import { nodeScoreMax } from "../limits.ts";

/** `added` are the terms that the profile prefers for every pod. */
export function preferredNodeAffinity(added: readonly PreferredSchedulingTerm[]): ScorePlugin {
  return {
    name: "NodeAffinity",
    weight: 2,
    scale: "most",
    ofNode: ({ preferredNodeTerms }) => {
      const terms = [...added, ...preferredNodeTerms];
      if (terms.length === 0) return undefined;
      return ({ node }) =>
        terms.reduce((sum, { weight, preference }) => sum + (nodeMatchesTerm(node, preference) ? weight : 0), 0);
    },
  };
}

export const taintTolerationScore: ScorePlugin = {
  name: "TaintToleration",
  weight: 3,
  scale: "least",
  ofNode: ({ tolerations }) => {
    const relevant = tolerations.filter(({ effect }) => (effect ?? "") === "" || effect === "PreferNoSchedule");
    return ({ taints }) => {
      let count = 0;
      for (const taint of taints)
        if (taint.effect === "PreferNoSchedule" && !relevant.some((toleration) => tolerates(toleration, taint)))
          count++;
      return count;
    };
  },
};

const imageBytesMin = 23 * 1024 * 1024;
const imageBytesMaxPerContainer = 1000 * 1024 * 1024;

/** Larger images score higher. Images on few nodes are discounted, or one node would attract all pods. */
export const imageLocality: ScorePlugin = {
  name: "ImageLocality",
  weight: 1,
  ofCluster: ({ pod }, nodes, view) => {
    const names = (pod.spec?.initContainers ?? [])
      .concat(pod.spec?.containers ?? [])
      .map(({ image }) => image ?? "")
      .concat((pod.spec?.volumes ?? []).flatMap(({ image }) => image?.reference ?? []))
      .map(withTag);
    const images = names.map((name) => view.nodesWith(name)).filter((image) => image !== undefined);
    if (!images.some((image) => nodes.some((slot) => image.has(slot)))) return undefined;
    const most = imageBytesMaxPerContainer * names.length;
    const scores = view.room.take(nodes.length);
    for (let i = 0; i < nodes.length; i++) {
      let bytes = 0;
      for (const image of images)
        bytes += Math.floor((image.get(nodes[i] as number) ?? 0) * (image.size / view.nodeCount));
      const bounded = Math.min(Math.max(bytes, imageBytesMin), most);
      scores[i] = Math.floor((nodeScoreMax * (bounded - imageBytesMin)) / (most - imageBytesMin));
    }
    return scores;
  },
};

function withTag(image: string): string {
  return /[:@][^/]*$/.test(image) ? image : `${image}:latest`;
}
