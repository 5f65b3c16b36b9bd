// Reference implementation of scheduling: it evaluates every node and pod and caches nothing. The real scheduler must
// make the same decisions.
import { hasLabels, type Labels, labelsMatch, type PodAffinityTerm, untolerated } from "@keelson/api";
import type { Prng } from "@keelson/base";
import type { ClusterCache } from "../src/cluster/cluster-cache.ts";
import type { NodeState } from "../src/cluster/node-state.ts";
import type { PodInfo } from "../src/cluster/pod-info.ts";
import { matchesNodeAffinity, onlyNode } from "../src/filters/node-filters.ts";
import type { SchedulingProfile } from "../src/profile.ts";

export type ReferenceDecision =
  | {
      readonly kind: "placed";
      readonly node: string;
      readonly scores: Record<string, number>;
      readonly feasible: number;
    }
  | { readonly kind: "unschedulable"; readonly reasons: Record<string, string> };

type World = {
  readonly cache: ClusterCache;
  readonly nodes: readonly NodeState[];
  readonly profile: SchedulingProfile;
};

export function referenceDecision(
  cache: ClusterCache,
  pod: PodInfo,
  profile: SchedulingProfile,
  prng: Prng,
): ReferenceDecision {
  const world: World = { cache, profile, nodes: cache.nodes };
  const { nodes } = world;
  const share = profile.percentageOfNodesToScore || Math.max(5, 50 - Math.floor(nodes.length / 125));
  const enough =
    nodes.length <= 100 || share >= 100 ? nodes.length : Math.max(100, Math.floor((nodes.length * share) / 100));
  const start = enough < nodes.length ? prng.below(nodes.length) : 0;
  const feasible: NodeState[] = [];
  const reasons: Record<string, string> = {};
  for (let i = 0; i < nodes.length && feasible.length < enough; i++) {
    const node = nodes[(start + i) % nodes.length] as NodeState;
    const reason = rejectionOf(pod, node, world);
    if (reason === undefined) feasible.push(node);
    else reasons[node.name] = reason;
  }
  if (feasible.length === 0) return { kind: "unschedulable", reasons };
  const byPlugin = feasible.length === 1 ? {} : scoresOf(pod, feasible, world);
  const totals = feasible.map((_, i) =>
    profile.scores.reduce((sum, { name, weight }) => sum + (byPlugin[name]?.[i] ?? 0) * weight, 0),
  );
  const chosen = (node: NodeState): number => cache.slots.lastChosen[node.slot] as number;
  const highest = feasible.filter((_, i) => totals[i] === Math.max(...totals));
  const oldest = highest.filter((node) => chosen(node) === Math.min(...highest.map(chosen)));
  const node = prng.pick(oldest);
  const scores = Object.fromEntries(
    Object.entries(byPlugin).map(([name, list]) => [name, list[feasible.indexOf(node)] as number]),
  );
  return { kind: "placed", node: node.name, scores, feasible: feasible.length };
}

/** Why the pod does not fit the node, with or without the node's nominated pods. */
export function rejectionOf(pod: PodInfo, node: NodeState, world: World): string | undefined {
  const only = onlyNode(pod, world.profile.filters);
  if (only !== undefined && only !== node.name) return "node(s) didn't satisfy plugin(s) [NodeAffinity]";
  const nominated = world.cache.promisedBefore(pod, node.name);
  const candidateNode = node.with(nominated);
  return (
    ofNode(pod, node, world.profile) ??
    ofCluster(pod, node, world) ??
    ofNode(pod, candidateNode, world.profile) ??
    (nominated.length === 0 ? undefined : ofCluster(pod, candidateNode, withCandidate(world, candidateNode)))
  );
}

export function withCandidate(world: World, candidateNode: NodeState): World {
  return { ...world, nodes: world.nodes.map((node) => (node.name === candidateNode.name ? candidateNode : node)) };
}

function ofNode(pod: PodInfo, node: NodeState, profile: SchedulingProfile): string | undefined {
  for (const plugin of profile.filters) {
    const rejection = "ofNode" in plugin ? plugin.ofNode(pod)?.(node) : undefined;
    if (rejection !== undefined) return rejection.reasons.join(", ");
  }
  return undefined;
}

function ofCluster(pod: PodInfo, node: NodeState, world: World): string | undefined {
  return usedAlone(pod, node, world) ?? skewed(pod, node, world) ?? unwanted(pod, node, world);
}

function usedAlone(pod: PodInfo, node: NodeState, { cache, nodes }: World): string | undefined {
  const alone = pod.claims.filter(({ key }) =>
    cache.volumes.claim(key)?.spec?.accessModes?.includes("ReadWriteOncePod"),
  );
  const isUsed = nodes.some(({ pods }) =>
    [...pods.values()].some(
      (other) => other.key !== pod.key && other.claims.some(({ key }) => alone.some((own) => own.key === key)),
    ),
  );
  return isUsed && node !== undefined
    ? "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod"
    : undefined;
}

function skewed(pod: PodInfo, node: NodeState, world: World): string | undefined {
  const hard = pod.spread.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule");
  const text = "node(s) didn't match pod topology spread constraints";
  for (const constraint of hard) {
    const { topologyKey, maxSkew, minDomains = 1 } = constraint;
    const domain = node.labels[topologyKey];
    if (domain === undefined) return `${text} (missing required label)`;
    const counting = world.nodes.filter(
      (other) =>
        hard.every((each) => other.labels[each.topologyKey] !== undefined) && countsFor(pod, constraint, other),
    );
    const counts = countPods(counting, topologyKey, matcherOf(pod, constraint));
    const fewest = counts.size >= minDomains && counts.size > 0 ? Math.min(...counts.values()) : 0;
    const self = matcherOf(pod, constraint)({ ...pod, terminating: false }) ? 1 : 0;
    if ((counts.get(domain) ?? 0) + self - fewest > maxSkew) return text;
  }
  return undefined;
}

function countPods(
  nodes: readonly NodeState[],
  topologyKey: string,
  matches: (pod: PodInfo) => boolean,
): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { labels, pods } of nodes) {
    const domain = labels[topologyKey];
    if (domain !== undefined) counts.set(domain, (counts.get(domain) ?? 0) + [...pods.values()].filter(matches).length);
  }
  return counts;
}

type Constraint = PodInfo["spread"][number];

function countsFor(pod: PodInfo, constraint: Constraint, node: NodeState): boolean {
  if ((constraint.nodeAffinityPolicy ?? "Honor") === "Honor" && !matchesNodeAffinity(pod, node)) return false;
  if ((constraint.nodeTaintsPolicy ?? "Ignore") !== "Honor") return true;
  return untolerated(node.taints, pod.tolerations, ["NoSchedule", "NoExecute"]) === undefined;
}

function matcherOf(pod: PodInfo, { labelSelector, matchLabelKeys = [] }: Constraint): (other: PodInfo) => boolean {
  return (other) =>
    other.namespace === pod.namespace &&
    !other.terminating &&
    labelsMatch(labelSelector, other.labels) &&
    matchLabelKeys.every((key) => pod.labels[key] === undefined || pod.labels[key] === other.labels[key]);
}

function unwanted(pod: PodInfo, node: NodeState, { cache, nodes }: World): string | undefined {
  const matches = (owner: PodInfo, term: PodAffinityTerm, other: PodInfo): boolean => meets(cache, owner, term, other);
  const near = (term: PodAffinityTerm, holds: (other: PodInfo) => boolean): boolean => {
    const domain = node.labels[term.topologyKey];
    return (
      domain !== undefined &&
      nodes.some((each) => each.labels[term.topologyKey] === domain && [...each.pods.values()].some(holds))
    );
  };
  const wanted = pod.requiredAffinity;
  const fitsAll = (other: PodInfo): boolean => wanted.every((term) => matches(pod, term, other));
  const isAnywhere = nodes.some(
    ({ labels, pods }) =>
      wanted.some(({ topologyKey }) => labels[topologyKey] !== undefined) && [...pods.values()].some(fitsAll),
  );
  const isFirst = !isAnywhere && fitsAll(pod);
  for (const term of wanted)
    if (isFirst ? node.labels[term.topologyKey] === undefined : !near(term, fitsAll))
      return "node(s) didn't match pod affinity rules";
  for (const term of pod.requiredAntiAffinity)
    if (near(term, (other) => matches(pod, term, other))) return "node(s) didn't match pod anti-affinity rules";
  const refuses = nodes.some(({ labels, pods }) =>
    [...pods.values()].some((other) =>
      other.requiredAntiAffinity.some(
        (term) =>
          labels[term.topologyKey] !== undefined &&
          labels[term.topologyKey] === node.labels[term.topologyKey] &&
          matches(other, term, pod),
      ),
    ),
  );
  return refuses ? "node(s) didn't satisfy existing pods anti-affinity rules" : undefined;
}

function meets(cache: ClusterCache, owner: PodInfo, term: PodAffinityTerm, other: PodInfo): boolean {
  const { namespaces = [], namespaceSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  const isInNamespace =
    namespaces.includes(other.namespace) ||
    (namespaceSelector === undefined
      ? namespaces.length === 0 && other.namespace === owner.namespace
      : labelsMatch(namespaceSelector, cache.namespaceLabels(other.namespace) ?? {}));
  const has = (key: string): boolean => owner.labels[key] !== undefined;
  return (
    isInNamespace &&
    labelsMatch(term.labelSelector, other.labels) &&
    matchLabelKeys.every((key) => !has(key) || owner.labels[key] === other.labels[key]) &&
    mismatchLabelKeys.every((key) => !has(key) || owner.labels[key] !== other.labels[key])
  );
}

type Scores = Record<string, readonly number[]>;

function scoresOf(pod: PodInfo, feasible: readonly NodeState[], world: World): Scores {
  const scores: Record<string, readonly number[] | undefined> = {};
  for (const plugin of world.profile.scores) {
    if (!("ofNode" in plugin)) continue;
    const score = plugin.ofNode(pod);
    const raw = score === undefined ? undefined : feasible.map(score);
    const largest = Math.max(0, ...(raw ?? []));
    if (plugin.scale === "as-is") scores[plugin.name] = raw;
    else if (plugin.scale === "most")
      scores[plugin.name] = raw?.map((value) => (largest === 0 ? 0 : Math.floor((value * 100) / largest)));
    else if (largest > 0) scores[plugin.name] = raw?.map((value) => 100 - Math.floor((value * 100) / largest));
  }
  scores["PodTopologySpread"] = spreadScores(pod, feasible, world);
  scores["InterPodAffinity"] = affinityScores(pod, feasible, world);
  scores["ImageLocality"] = imageScores(pod, feasible, world);
  return Object.fromEntries(Object.entries(scores).filter(([, list]) => list !== undefined)) as Scores;
}

function spreadScores(pod: PodInfo, feasible: readonly NodeState[], { cache, nodes }: World) {
  const states = pod.spread.length > 0;
  const selectors = cache.serviceSelectors(pod.namespace, pod.labels);
  const isLike = (other: PodInfo): boolean =>
    other.namespace === pod.namespace &&
    !other.terminating &&
    (pod.ownerUid === undefined || other.ownerUid === pod.ownerUid) &&
    selectors.every((selector: Labels) => hasLabels(other.labels, selector));
  const byDefault =
    pod.ownerUid === undefined && selectors.length === 0
      ? []
      : ["kubernetes.io/hostname", "topology.kubernetes.io/zone"];
  const soft = pod.spread.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === "ScheduleAnyway");
  const hasKeys = ({ labels }: NodeState): boolean => soft.every(({ topologyKey }) => topologyKey in labels);
  const allowed = nodes.filter((node) => matchesNodeAffinity(pod, node));
  const rules = states
    ? soft.map((constraint) => ({
        key: constraint.topologyKey,
        maxSkew: constraint.maxSkew,
        counts: countPods(
          nodes.filter((node) => hasKeys(node) && countsFor(pod, constraint, node)),
          constraint.topologyKey,
          matcherOf(pod, constraint),
        ),
      }))
    : byDefault.map((key, i) => ({ key, maxSkew: i === 0 ? 3 : 5, counts: countPods(allowed, key, isLike) }));
  if (rules.length === 0) return undefined;
  const raw = feasible.map(({ labels }) => {
    let sum = 0;
    for (const { key, maxSkew, counts } of rules) {
      const domains = new Set(
        feasible.filter(hasKeys).map((node) => (!states && key === byDefault[0] ? node.name : node.labels[key])),
      );
      const domain = labels[key];
      if (domain !== undefined) sum = sum + (counts.get(domain) ?? 0) * Math.log(domains.size + 2) + (maxSkew - 1);
    }
    return Math.round(sum);
  });
  const lacks = feasible.map(({ labels }) => states && rules.some(({ key }) => labels[key] === undefined));
  const kept = raw.filter((_, i) => !lacks[i]);
  const [smallest, largest] = [Math.min(...kept), Math.max(...kept)];
  return raw.map((value, i) => {
    if (lacks[i]) return 0;
    return largest === 0 ? 100 : Math.floor((100 * (largest + smallest - value)) / largest);
  });
}

function affinityScores(pod: PodInfo, feasible: readonly NodeState[], { cache, nodes }: World) {
  const sums = new Map<string, number>();
  for (const { labels, pods } of nodes)
    for (const other of pods.values()) {
      const add = (owner: PodInfo, term: PodAffinityTerm, about: PodInfo, weight: number): void => {
        const domain = labels[term.topologyKey];
        if (domain === undefined || !meets(cache, owner, term, about)) return;
        const place = `${term.topologyKey}=${domain}`;
        sums.set(place, (sums.get(place) ?? 0) + weight);
      };
      for (const { weight, term } of pod.preferredAffinity) add(pod, term, other, weight);
      for (const { weight, term } of pod.preferredAntiAffinity) add(pod, term, other, -weight);
      for (const term of other.requiredAffinity) add(other, term, pod, 1);
      for (const { weight, term } of other.preferredAffinity) add(other, term, pod, weight);
      for (const { weight, term } of other.preferredAntiAffinity) add(other, term, pod, -weight);
    }
  if (sums.size === 0) return undefined;
  const raw = feasible.map(({ labels }) =>
    Object.entries(labels).reduce((sum, [key, value]) => sum + (sums.get(`${key}=${value}`) ?? 0), 0),
  );
  const [smallest, range] = [Math.min(...raw), Math.max(...raw) - Math.min(...raw)];
  return raw.map((value) => (range === 0 ? 0 : Math.floor(100 * ((value - smallest) / range))));
}

function imageScores({ pod }: PodInfo, feasible: readonly NodeState[], { nodes }: World) {
  const images = (pod.spec?.containers ?? []).map(({ image = "" }) =>
    /[:@][^/]*$/.test(image) ? image : `${image}:latest`,
  );
  if (!feasible.some((node) => images.some((image) => node.images.has(image)))) return undefined;
  const [least, most] = [23 * 1024 * 1024, 1000 * 1024 * 1024 * images.length];
  return feasible.map((node) => {
    const bytes = images.reduce((sum, image) => {
      const share = nodes.filter((other) => other.images.has(image)).length / nodes.length;
      return sum + Math.floor((node.images.get(image) ?? 0) * share);
    }, 0);
    return Math.floor((100 * (Math.min(Math.max(bytes, least), most) - least)) / (most - least));
  });
}
