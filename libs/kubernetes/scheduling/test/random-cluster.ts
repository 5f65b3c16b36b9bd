// Generates clusters and pods from a seed. Names, labels and amounts are few, so that constraints often interact.
import type { Node, Pod, PodAffinityTerm, PodSpec } from "@keelson/api";
import type { Prng } from "@keelson/base";

export const hostLabel = "kubernetes.io/hostname";
export const zoneLabel = "topology.kubernetes.io/zone";
const rackLabel = "rack";
const images = ["web:1", "db:1"];
const namespaces = ["a", "b"];

export function randomNode(prng: Prng, name: string): Node {
  const effect = prng.pick(["NoSchedule", "PreferNoSchedule"]);
  return {
    metadata: {
      name,
      labels: {
        ...(prng.chance(0.9) ? { [hostLabel]: name } : {}),
        ...(prng.chance(0.9) ? { [zoneLabel]: `z${prng.below(3)}` } : {}),
        ...(prng.chance(0.7) ? { [rackLabel]: `r${prng.below(6)}` } : {}),
        disk: prng.pick(["ssd", "hdd"]),
      },
    },
    spec: {
      ...(prng.chance(0.2) ? { taints: [{ key: "dedicated", value: `v${prng.below(2)}`, effect }] } : {}),
      ...(prng.chance(0.05) ? { unschedulable: true } : {}),
    },
    status: {
      allocatable: { cpu: `${2 + prng.below(4)}`, memory: `${4 + prng.below(8)}Gi`, pods: `${4 + prng.below(8)}` },
      images: images
        .filter(() => prng.chance(0.3))
        .map((image) => ({ names: [image], sizeBytes: (100 + prng.below(900)) * 1024 * 1024 })),
    },
  };
}

export function randomPod(prng: Prng, name: string, nodes: readonly string[]): Pod {
  const app = `app-${prng.below(3)}`;
  const resources = { requests: { cpu: `${prng.pick([100, 500, 1500])}m`, memory: `${prng.pick([200, 1000])}Mi` } };
  const ports = prng.chance(0.1) ? [{ containerPort: 80, hostPort: 8000 + prng.below(2) }] : [];
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: app, uid: app, controller: true };
  return {
    metadata: {
      name,
      namespace: prng.pick(namespaces),
      uid: `uid-${name}`,
      labels: { app, tier: `t${prng.below(2)}` },
      creationTimestamp: new Date(1_700_000_000_000 + prng.below(1_000_000)).toISOString(),
      ...(prng.chance(0.4) ? { ownerReferences: [owner] } : {}),
    },
    spec: {
      containers: [{ name: "main", image: prng.pick(["web:1", "db:1", "other"]), resources, ports }],
      priority: prng.below(3) * 10,
      ...(prng.chance(0.3) ? { tolerations: [{ key: "dedicated", operator: "Exists" }] } : {}),
      ...(prng.chance(0.2) ? { nodeSelector: { disk: "ssd" } } : {}),
      ...(prng.chance(0.3) ? { affinity: randomAffinity(prng, nodes) } : {}),
      ...(prng.chance(0.3) ? { topologySpreadConstraints: randomSpread(prng) } : {}),
      ...(prng.chance(0.05)
        ? { volumes: [{ name: "data", persistentVolumeClaim: { claimName: `alone-${prng.below(2)}` } }] }
        : {}),
    },
  };
}

function randomAffinity(prng: Prng, nodes: readonly string[]): PodSpec["affinity"] {
  const some = <T>(sometimes: number, make: () => T): readonly T[] =>
    Array.from({ length: prng.chance(sometimes) ? 1 + prng.below(2) : 0 }, make);
  const weighted = () => ({ weight: 1 + prng.below(10), podAffinityTerm: randomTerm(prng) });
  const preferred = () => ({
    weight: 1 + prng.below(10),
    preference: { matchExpressions: [{ key: "disk", operator: "In", values: [prng.pick(["ssd", "hdd"])] }] },
  });
  const named = { matchFields: [{ key: "metadata.name", operator: "In", values: [prng.pick(nodes)] }] };
  return {
    nodeAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: some(0.3, preferred),
      ...(prng.chance(0.1) ? { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [named] } } : {}),
    },
    podAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: some(0.2, () => randomTerm(prng)),
      preferredDuringSchedulingIgnoredDuringExecution: some(0.3, weighted),
    },
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: some(0.3, () => randomTerm(prng)),
      preferredDuringSchedulingIgnoredDuringExecution: some(0.3, weighted),
    },
  };
}

function randomTerm(prng: Prng): PodAffinityTerm {
  const app = `app-${prng.below(3)}`;
  return {
    labelSelector: prng.chance(0.7)
      ? { matchLabels: { app } }
      : { matchExpressions: [{ key: "app", operator: "In", values: [app] }] },
    topologyKey: prng.pick([hostLabel, zoneLabel, rackLabel]),
    ...(prng.chance(0.2) ? { namespaces } : {}),
    ...(prng.chance(0.2) ? { namespaceSelector: { matchLabels: { team: `team-${prng.below(2)}` } } } : {}),
    ...(prng.chance(0.2) ? { matchLabelKeys: ["tier"] } : {}),
    ...(prng.chance(0.1) ? { mismatchLabelKeys: ["tier"] } : {}),
  };
}

function randomSpread(prng: Prng): PodSpec["topologySpreadConstraints"] {
  return Array.from({ length: 1 + prng.below(2) }, () => ({
    maxSkew: 1 + prng.below(3),
    topologyKey: prng.pick([hostLabel, zoneLabel, rackLabel]),
    whenUnsatisfiable: prng.pick(["DoNotSchedule", "ScheduleAnyway"]),
    labelSelector: { matchLabels: { app: `app-${prng.below(3)}` } },
    ...(prng.chance(0.2) ? { minDomains: 3 } : {}),
    ...(prng.chance(0.2) ? { matchLabelKeys: ["tier"] } : {}),
    ...(prng.chance(0.2) ? { nodeAffinityPolicy: "Ignore" } : {}),
    ...(prng.chance(0.2) ? { nodeTaintsPolicy: "Honor" } : {}),
  }));
}
