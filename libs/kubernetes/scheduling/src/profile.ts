// The plug-ins of a profile, in the order they run by default. Adding one: write it in filters/ or scores/, put it
// here, and give it a row in the table of schedule.test.ts.
import type { NodeAffinity, TopologySpreadConstraint } from "@keelson/api";
import type { FilterPlugin, ScorePlugin } from "./framework.ts";
import { alternativesScore, dynamicResources } from "./devices/claims.ts";
import { nodeVolumeLimits, volumeZone } from "./filters/csi-filters.ts";
import { interPodAffinity } from "./filters/inter-pod-affinity.ts";
import {
  nodeAffinity,
  nodeDeclaredFeatures,
  nodeName,
  nodePorts,
  nodeUnschedulable,
  taintToleration,
} from "./filters/node-filters.ts";
import { type IgnoredResources, nodeResourcesFit } from "./filters/resources-fit.ts";
import { podTopologySpread } from "./filters/topology-spread.ts";
import { volumeBinding, volumeRestrictions } from "./filters/volume-filters.ts";
import { type AffinityScoring, podAffinityScore } from "./scores/affinity-score.ts";
import { taintTolerationScore, imageLocality, preferredNodeAffinity } from "./scores/preference-scores.ts";
import {
  balancedAllocation,
  defaultResources,
  resourcesFitScore,
  type ScoringStrategy,
  type WeightedResource,
} from "./scores/resource-scores.ts";
import { spreadScore } from "./scores/spread-score.ts";

export type SchedulingProfile = {
  /** Pods ask for it by `spec.schedulerName`. */
  readonly schedulerName: string;
  readonly filters: readonly FilterPlugin[];
  readonly scores: readonly ScorePlugin[];
  /** Percentage of a large cluster's nodes to score; 0 derives it from the cluster's size. */
  readonly percentageOfNodesToScore: number;
  /** False if DefaultPreemption is disabled. */
  readonly preempts?: boolean;
  /** How many candidate nodes preemption compares: the larger of the two. */
  readonly preemptionCandidates?: { readonly percentage: number; readonly absolute: number };
  /** How long after their allocation devices must meet their binding conditions. */
  readonly bindingTimeoutMs?: number;
};

/** The settings of the plug-ins that have any. */
export type PluginArgs = {
  readonly ignored: IgnoredResources;
  readonly strategy: ScoringStrategy;
  readonly balanced: readonly WeightedResource[];
  readonly addedAffinity: NodeAffinity | undefined;
  /** Undefined: the system defaults. */
  readonly defaultConstraints: readonly TopologySpreadConstraint[] | undefined;
  readonly affinity: AffinityScoring;
};

export const defaultArgs: PluginArgs = {
  ignored: { names: [], groups: [] },
  strategy: { type: "LeastAllocated", resources: defaultResources, shape: [] },
  balanced: defaultResources,
  addedAffinity: undefined,
  defaultConstraints: undefined,
  affinity: { hardPodAffinityWeight: 1, ignorePreferredTermsOfExistingPods: false },
};

/** Every plug-in, with its default weight. */
export function pluginsWith(args: PluginArgs): Pick<SchedulingProfile, "filters" | "scores"> {
  const { addedAffinity, defaultConstraints } = args;
  return {
    filters: [
      nodeUnschedulable,
      nodeName,
      taintToleration,
      nodeAffinity(addedAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms),
      nodePorts,
      nodeResourcesFit(args.ignored),
      volumeRestrictions,
      nodeVolumeLimits,
      volumeBinding,
      volumeZone,
      podTopologySpread(defaultConstraints ?? []),
      interPodAffinity,
      dynamicResources,
      nodeDeclaredFeatures,
    ],
    scores: [
      taintTolerationScore,
      preferredNodeAffinity(addedAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
      resourcesFitScore(args.strategy),
      spreadScore(defaultConstraints),
      podAffinityScore(args.affinity),
      alternativesScore,
      balancedAllocation(args.balanced),
      imageLocality,
    ],
  };
}

export const defaultProfile: SchedulingProfile = {
  schedulerName: "default-scheduler",
  ...pluginsWith(defaultArgs),
  percentageOfNodesToScore: 0,
};
