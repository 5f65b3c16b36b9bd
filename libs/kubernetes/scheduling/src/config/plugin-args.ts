// Reads a profile's `pluginConfig`, with upstream's defaults and rules.
import type { NodeAffinity, NodeSelectorTerm, TopologySpreadConstraint } from "@keelson/api";
import { defaultArgs, type PluginArgs, type SchedulingProfile } from "../profile.ts";
import { defaultResources, type ScoringStrategy, type WeightedResource } from "../scores/resource-scores.ts";
import { type Fields, rejectDuplicates } from "./fields.ts";

export type ProfileArgs = PluginArgs & Pick<SchedulingProfile, "preemptionCandidates" | "bindingTimeoutMs">;

export const configApiVersion = "kubescheduler.config.k8s.io/v1";

const readers: ReadonlyMap<string, (args: Fields) => Partial<ProfileArgs>> = new Map(
  Object.entries({
    DefaultPreemption: readPreemption,
    DynamicResources: (args: Fields) => {
      args.withoutEffect(["filterTimeout"], "the search for devices is limited by a number of steps");
      const bindingTimeoutMs = args.durationMs("bindingTimeout");
      if (bindingTimeoutMs === undefined) return {};
      if (bindingTimeoutMs < 1_000) args.reject("bindingTimeout", "must be at least 1 second");
      return { bindingTimeoutMs };
    },
    InterPodAffinity: (args: Fields) => ({
      affinity: {
        hardPodAffinityWeight: args.int("hardPodAffinityWeight", 0, 100) ?? 1,
        ignorePreferredTermsOfExistingPods: args.bool("ignorePreferredTermsOfExistingPods") ?? false,
      },
    }),
    NodeAffinity: (args: Fields) => ({ addedAffinity: readNodeAffinity(args.object("addedAffinity")) }),
    NodeResourcesBalancedAllocation: (args: Fields) => ({ balanced: readResources(args, 1) }),
    NodeResourcesFit: readFit,
    PodTopologySpread: (args: Fields) => ({ defaultConstraints: readConstraints(args) }),
    VolumeBinding: (args: Fields) => {
      args.withoutEffect(["bindTimeoutSeconds"], "a pod waits for its volumes until one of its claims changes");
      args.withoutEffect(["shape"], "nodes are not scored by storage capacity");
      return {};
    },
  }),
);

export function readPluginArgs(profile: Fields): ProfileArgs {
  const entries = profile.objects("pluginConfig");
  const names = entries.map((entry) => entry.requiredText("name"));
  rejectDuplicates(entries, "name", names);
  const all: ProfileArgs = { ...defaultArgs };
  for (const [index, entry] of entries.entries()) {
    const name = names[index] ?? "";
    const read = readers.get(name);
    if (read === undefined) {
      entry.withoutEffect(["args"], `there is no plug-in ${name} that takes arguments`);
      continue;
    }
    const args = entry.object("args");
    args.text("apiVersion", [configApiVersion]);
    args.text("kind", [`${name}Args`]);
    Object.assign(all, read(args));
  }
  return all;
}

function readPreemption(args: Fields): Partial<ProfileArgs> {
  const percentage = args.int("minCandidateNodesPercentage", 0, 100) ?? 10;
  const absolute = args.int("minCandidateNodesAbsolute", 0) ?? 100;
  if (percentage + absolute === 0) args.reject("minCandidateNodesAbsolute", "cannot be 0 if the percentage is 0 too");
  return { preemptionCandidates: { percentage, absolute } };
}

function readFit(args: Fields): Partial<ProfileArgs> {
  const groups = args.texts("ignoredResourceGroups");
  if (groups.some((group) => group.includes("/"))) args.reject("ignoredResourceGroups", "a group cannot contain /");
  const strategy = args.object("scoringStrategy");
  const types = ["LeastAllocated", "MostAllocated", "RequestedToCapacityRatio"];
  const type = (strategy.text("type", types) ?? "LeastAllocated") as ScoringStrategy["type"];
  const ratio = strategy.object("requestedToCapacityRatio");
  const shape = ratio.objects("shape").map((point) => ({
    utilization: point.int("utilization", 0, 100) ?? 0,
    score: point.int("score", 0, 10) ?? 0,
  }));
  if (type !== "RequestedToCapacityRatio") ratio.withoutEffect(["shape"], `the strategy is ${type}`);
  else if (shape.length === 0) ratio.reject("shape", "needs at least one point");
  if (shape.some(({ utilization }, index) => utilization <= (shape[index - 1]?.utilization ?? -1)))
    ratio.reject("shape", "utilization values must be sorted in increasing order");
  return {
    ignored: { names: args.texts("ignoredResources"), groups },
    strategy: { type, resources: readResources(strategy, 100), shape },
  };
}

function readResources(owner: Fields, weightMax: number): readonly WeightedResource[] {
  const items = owner.objects("resources");
  const resources = items.map((item) => ({
    name: item.requiredText("name"),
    weight: item.int("weight", 0, weightMax) || 1,
  }));
  const names = resources.map(({ name }) => name);
  rejectDuplicates(items, "name", names);
  return resources.length === 0 ? defaultResources : resources;
}

function readConstraints(args: Fields): readonly TopologySpreadConstraint[] | undefined {
  const items = args.objects("defaultConstraints");
  const constraints = items.map((item): TopologySpreadConstraint => {
    if (item.has("labelSelector")) item.reject("labelSelector", "must not be set: it is derived for each pod");
    if (!item.has("maxSkew")) item.reject("maxSkew", "is required");
    item.withoutEffect(["matchLabelKeys"], "the selector is derived for each pod");
    return {
      maxSkew: item.int("maxSkew", 1) ?? 1,
      topologyKey: item.requiredText("topologyKey"),
      whenUnsatisfiable: item.requiredText("whenUnsatisfiable", ["DoNotSchedule", "ScheduleAnyway"]),
      minDomains: item.int("minDomains", 1),
      nodeAffinityPolicy: item.text("nodeAffinityPolicy", ["Honor", "Ignore"]),
      nodeTaintsPolicy: item.text("nodeTaintsPolicy", ["Honor", "Ignore"]),
    };
  });
  const pairs = constraints.map(({ topologyKey, whenUnsatisfiable }) => `${topologyKey}, ${whenUnsatisfiable}`);
  rejectDuplicates(items, "topologyKey", pairs);
  if (args.text("defaultingType", ["System", "List"]) === "List") return constraints;
  return items.length === 0 ? undefined : args.reject("defaultingType", "must be List if there are defaultConstraints");
}

function readNodeAffinity(affinity: Fields): NodeAffinity {
  const required = "requiredDuringSchedulingIgnoredDuringExecution";
  const preferred = "preferredDuringSchedulingIgnoredDuringExecution";
  return {
    [required]: affinity.has(required)
      ? { nodeSelectorTerms: affinity.object(required).objects("nodeSelectorTerms").map(readTerm) }
      : undefined,
    [preferred]: affinity
      .objects(preferred)
      .map((item) => ({ weight: item.int("weight", 0) ?? 0, preference: readTerm(item.object("preference")) })),
  };
}

function readTerm(term: Fields): NodeSelectorTerm {
  const requirements = (name: string, operators: readonly string[]): NodeSelectorTerm["matchExpressions"] =>
    term.objects(name).map((item) => {
      const [operator, values] = [item.requiredText("operator", operators), item.texts("values")];
      if (operator !== "" && (values.length === 0) !== operator.includes("Exist"))
        item.reject("values", `must ${values.length === 0 ? "not " : ""}be empty for the operator ${operator}`);
      return { key: item.requiredText("key"), operator, values };
    });
  return {
    matchExpressions: requirements("matchExpressions", ["In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"]),
    matchFields: requirements("matchFields", ["In", "NotIn"]),
  };
}
