// Generates one round of the scheduler comparison from a seed: a configuration file, a cluster, and pods to schedule.
import type { CSINode, Node, Pod, PodSpec, TopologySpreadConstraint } from "@keelson/api";
import type { Prng } from "@keelson/base";
import type { ClusterObjects } from "@keelson/scheduling";
import {
  hostLabel,
  randomNode,
  randomPod,
  zoneLabel,
} from "../../../libs/kubernetes/scheduling/test/random-cluster.ts";

export type Round = {
  readonly file: object;
  /** Without pods. */
  readonly cluster: ClusterObjects & { readonly csiNodes: readonly CSINode[] };
  readonly pods: readonly Pod[];
};

/** Pods of this app belong to a ReplicaSet of the same name. */
export const ownedApp = "app-0";
export const namespaces = ["a", "b"];
export const extendedResource = "example.com/dongle";
const gpu = "example.com/gpu";
const driver = "disks.example.com";
const profileNames = ["default-scheduler", "second", "third"];
const claimCount = 12;
/** Kubernetes 1.36 changed this score, and Keelson follows it. The comparison runs 1.34, so every profile disables it. */
const changedScore = "NodeResourcesBalancedAllocation";
const plainProfile = { plugins: { multiPoint: { disabled: [{ name: changedScore }] } } };

export function randomRound(prng: Prng, podCount: number, base: { kubeconfig: string; extenderUrl: string }): Round {
  const nodes = Array.from({ length: 6 + prng.below(14) }, (_, index) => nodeOf(prng, `n${index}`));
  const names = nodes.map(({ metadata }) => metadata.name ?? "");
  const nodeCacheCapable = prng.chance(0.5);
  const extender = {
    urlPrefix: base.extenderUrl,
    // Upstream scores the Node objects that a filter returns as if they had no pods and no images.
    ...(nodeCacheCapable ? { filterVerb: "filter" } : {}),
    prioritizeVerb: "prioritize",
    weight: 1 + prng.below(3),
    nodeCacheCapable,
    managedResources: [{ name: extendedResource, ignoredByScheduler: true }],
  };
  const file = {
    apiVersion: "kubescheduler.config.k8s.io/v1",
    kind: "KubeSchedulerConfiguration",
    clientConnection: { kubeconfig: base.kubeconfig },
    leaderElection: { leaderElect: false },
    profiles: profileNames.map((name, index) => ({
      schedulerName: name,
      ...(index === 0 ? plainProfile : profileOf(prng)),
    })),
    extenders: [extender],
  };
  const pods = Array.from({ length: podCount }, (_, index) => podOf(prng, `p${index}`, names));
  return { file, pods, cluster: clusterOf(prng, nodes) };
}

function profileOf(prng: Prng): object {
  const some = (names: readonly string[], chance: number) => names.filter(() => prng.chance(chance));
  const named = (names: readonly string[]) => names.map((name) => ({ name }));
  const weighted = (names: readonly string[]) => names.map((name) => ({ name, weight: prng.below(8) }));
  const scores = ["TaintToleration", "NodeAffinity", "NodeResourcesFit", "PodTopologySpread", "InterPodAffinity"];
  scores.push("ImageLocality");
  const disk = { matchExpressions: [{ key: "disk", operator: "In", values: [prng.pick(["ssd", "hdd"])] }] };
  const type = prng.pick(["LeastAllocated", "MostAllocated", "RequestedToCapacityRatio"]);
  const shape = [10, 45, 100].map((utilization) => ({ utilization, score: prng.below(11) }));
  const resources = ["cpu", ...some(["memory", gpu], 0.7)];
  const args = {
    NodeResourcesFit: {
      ignoredResourceGroups: some(["example.com"], 0.2),
      scoringStrategy: {
        type,
        resources: weighted(resources),
        ...(type === "RequestedToCapacityRatio" ? { requestedToCapacityRatio: { shape } } : {}),
      },
    },
    InterPodAffinity: { hardPodAffinityWeight: prng.below(20), ignorePreferredTermsOfExistingPods: prng.chance(0.3) },
    NodeAffinity: {
      addedAffinity: prng.chance(0.4)
        ? { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [disk] } }
        : { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1 + prng.below(10), preference: disk }] },
    },
    PodTopologySpread: {
      defaultingType: "List",
      defaultConstraints: some([hostLabel, zoneLabel, "rack"], 0.5).map((topologyKey) => ({
        topologyKey,
        maxSkew: 1 + prng.below(3),
        whenUnsatisfiable: prng.chance(0.3) ? "DoNotSchedule" : "ScheduleAnyway",
      })),
    },
  };
  const reweighted = some(scores, 0.3);
  // Upstream needs NodeResourcesFit for the extender's resource. Disabling and enabling a plug-in would reorder filters.
  const removable = [...scores, "NodePorts"].filter(
    (name) => name !== "NodeResourcesFit" && !reweighted.includes(name),
  );
  return {
    plugins: {
      multiPoint: { enabled: weighted(reweighted), disabled: named([...some(removable, 0.1), changedScore]) },
      filter: { disabled: named(some(["TaintToleration", "NodeUnschedulable", "NodeVolumeLimits"], 0.2)) },
      // The plug-ins that are enabled here score without their preScore step, which multiPoint may have disabled.
      score: {
        enabled: weighted(some(["NodeResourcesFit", "ImageLocality"], 0.4)),
        disabled: named([...some(scores, 0.1), ...some(["*"], 0.1)]),
      },
    },
    pluginConfig: Object.entries(args).flatMap(([name, value]) => (prng.chance(0.7) ? { name, args: value } : [])),
  };
}

function nodeOf(prng: Prng, name: string): Node {
  const { metadata, spec, status } = randomNode(prng, name);
  const allocatable = {
    ...status?.allocatable,
    pods: "20",
    ...(prng.chance(0.6) ? { [gpu]: prng.pick(["2", "8"]) } : {}),
  };
  const images = status?.images?.map((image) => ({ ...image, sizeBytes: 700 * 2 ** 20 }));
  const labels = { ...metadata.labels, [hostLabel]: name };
  return { metadata: { name, labels }, spec, status: { allocatable, capacity: allocatable, images } };
}

function podOf(prng: Prng, name: string, nodes: readonly string[]): Pod {
  const { metadata, spec } = randomPod(prng, name, nodes);
  const limits = {
    ...(prng.chance(0.2) ? { [gpu]: "1" } : {}),
    ...(prng.chance(0.2) ? { [extendedResource]: "1" } : {}),
  };
  const isBestEffort = prng.chance(0.1);
  const containers = (spec?.containers ?? []).map((container) => ({
    ...container,
    resources: isBestEffort ? {} : { requests: { ...container.resources?.requests, ...limits }, limits },
  }));
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: ownedApp, uid: ownedApp, controller: true };
  const claimName = `c${prng.below(claimCount)}`;
  const { namespace, labels } = metadata;
  return {
    metadata: { name, namespace, labels, ownerReferences: labels?.["app"] === ownedApp ? [owner] : [] },
    spec: {
      ...(spec as PodSpec),
      containers,
      priority: undefined,
      topologySpreadConstraints: validConstraints(spec?.topologySpreadConstraints ?? []),
      // A key cannot be in both lists of a term.
      affinity: JSON.parse(
        JSON.stringify(spec?.affinity ?? {}, (key, value) => (key === "mismatchLabelKeys" ? undefined : value)),
      ),
      schedulerName: prng.pick(profileNames),
      volumes: prng.chance(0.25) ? [{ name: "data", persistentVolumeClaim: { claimName } }] : [],
    },
  };
}

function validConstraints(all: readonly TopologySpreadConstraint[]): readonly TopologySpreadConstraint[] {
  return all
    .filter(({ topologyKey }, index) => index === 0 || topologyKey !== all[0]?.topologyKey)
    .map((one) => (one.whenUnsatisfiable === "DoNotSchedule" ? one : { ...one, minDomains: undefined }));
}

function clusterOf(prng: Prng, nodes: readonly Node[]): Round["cluster"] {
  const places = namespaces.flatMap((namespace) =>
    Array.from({ length: claimCount }, (_, index) => ({
      namespace,
      name: `c${index}`,
      volume: `${namespace}-${index}`,
    })),
  );
  const [accessModes, size] = [["ReadWriteMany"], { storage: "1Gi" }];
  return {
    nodes,
    pods: [],
    storageClasses: [],
    namespaces: namespaces.map((name, index) => ({ metadata: { name, labels: { team: `team-${index}` } } })),
    services: namespaces.map((namespace) => ({
      metadata: { namespace, name: "web" },
      spec: { selector: { app: "app-1" }, ports: [{ port: 80 }] },
    })),
    csiNodes: nodes.map(({ metadata: { name = "" } }) => ({
      metadata: { name },
      spec: { drivers: [{ name: driver, nodeID: name, allocatable: { count: prng.below(3) } }] },
    })),
    claims: places.map(({ namespace, name, volume }) => ({
      metadata: { namespace, name, annotations: { "pv.kubernetes.io/bind-completed": "yes" } },
      spec: { accessModes, resources: { requests: size }, volumeName: volume },
    })),
    volumes: places.map(({ volume: name }) => ({
      metadata: { name, labels: prng.chance(0.3) ? { [zoneLabel]: prng.pick(["z0", "z1__z2"]) } : {} },
      spec: { accessModes, capacity: size, csi: { driver, volumeHandle: name } },
    })),
  };
}
