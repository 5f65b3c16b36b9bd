// A pod as the scheduler sees it, with the values that plug-ins need precomputed.
import {
  controllerOf,
  jsonEqual,
  keyOf,
  parseTime,
  type Node,
  type NodeSelectorTerm,
  type PreferredSchedulingTerm,
  type ObjectKey,
  type Pod,
  type PodAffinityTerm,
  type Toleration,
  type TopologySpreadConstraint,
  type Labels,
} from "@keelson/api";
import { type DeclaredTerm, declaredTerms } from "./affinity-terms.ts";
import { podRequest, podNonZeroRequest, type Amounts } from "./amounts.ts";
import { reservedSpec, reservesSame } from "./resizing.ts";

export type HostPort = { readonly ip: string; readonly protocol: string; readonly port: number };
export type WeightedTerm = { readonly weight: number; readonly term: PodAffinityTerm };

/** A claim behind one of the pod's volumes; an ephemeral one is made for the pod. */
export type PodClaim = { readonly key: ObjectKey; readonly isEphemeral: boolean };

export type PodInfo = {
  readonly pod: Pod;
  readonly key: ObjectKey;
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly labels: Labels;
  readonly priority: number;
  readonly createdMs: number;
  /** When its kubelet accepted it. Until then, later than any time. */
  readonly startedMs: number;
  readonly terminating: boolean;
  /** Uid of the controlling owner. */
  readonly ownerUid: string | undefined;
  readonly request: Amounts;
  readonly weight: Amounts;
  readonly hostPorts: readonly HostPort[];
  readonly claims: readonly PodClaim[];
  readonly tolerations: readonly Toleration[];
  readonly requiredAffinity: readonly PodAffinityTerm[];
  readonly requiredAntiAffinity: readonly PodAffinityTerm[];
  readonly preferredAffinity: readonly WeightedTerm[];
  readonly preferredAntiAffinity: readonly WeightedTerm[];
  readonly spread: readonly TopologySpreadConstraint[];
  /** The pod's affinity and anti-affinity terms. */
  readonly stated: readonly DeclaredTerm[];
  /** Empty: any node. */
  readonly nodeName: string;
  readonly nodeSelector: Labels | undefined;
  /** ORed terms; undefined if the pod has no required node affinity. */
  readonly requiredNodeTerms: readonly NodeSelectorTerm[] | undefined;
  readonly preferredNodeTerms: readonly PreferredSchedulingTerm[];
  /** What a node must have in `status.declaredFeatures`; undefined if nothing. */
  readonly features?: readonly string[] | undefined;
};

/** The pod fields that per-node plug-ins may read. Pods that are equal in these form one equivalence class. */
export type PodNeeds = Pick<
  PodInfo,
  | "priority"
  | "request"
  | "weight"
  | "hostPorts"
  | "tolerations"
  | "nodeName"
  | "nodeSelector"
  | "requiredNodeTerms"
  | "preferredNodeTerms"
  | "features"
> & {
  /** The requested extended resources that a DeviceClass provides, each with the devices that a node has for it. */
  readonly deviceResources?: ReadonlyMap<string, (node: Node) => DeviceSupply> | undefined;
};

/** How many devices of a class a node can reach, and how many of those are allocated. */
export type DeviceSupply = { readonly allocatable: number; readonly used: number };

/** The key of the pod's equivalence class. */
export function needsKey(needs: PodNeeds): string {
  return JSON.stringify([
    needs.priority,
    amountsKey(needs.request),
    needs.weight === needs.request || amountsKey(needs.weight),
    needs.hostPorts,
    needs.tolerations,
    needs.nodeName,
    needs.nodeSelector,
    needs.requiredNodeTerms,
    needs.preferredNodeTerms,
    needs.features,
  ]);
}

function amountsKey({ cpuMilli, memory, ephemeralStorage, scalars }: Amounts): unknown {
  return [cpuMilli, memory, ephemeralStorage, ...scalars];
}

function requiredFeatures({ spec }: Pod): readonly string[] | undefined {
  const restartsAll = [spec?.initContainers, spec?.containers].some((containers) =>
    containers?.some(({ restartPolicyRules }) =>
      restartPolicyRules?.some(({ action }) => action === "RestartAllContainers"),
    ),
  );
  return restartsAll ? ["RestartAllContainersOnContainerExits"] : undefined;
}

export function podInfo(pod: Pod): PodInfo {
  const { metadata, spec } = pod;
  const affinity = spec?.affinity;
  const nodeAffinity = affinity?.nodeAffinity;
  const reserved = reservedSpec(pod);
  const request = podRequest(reserved);
  const info: PodInfo = {
    pod,
    key: keyOf(pod),
    features: requiredFeatures(pod),
    uid: metadata?.uid ?? "",
    namespace: metadata?.namespace ?? "",
    name: metadata?.name ?? "",
    labels: metadata?.labels ?? {},
    priority: spec?.priority ?? 0,
    createdMs: parseTime(metadata?.creationTimestamp) ?? 0,
    startedMs: startedMsOf(pod),
    terminating: typeof metadata?.deletionTimestamp === "string",
    ownerUid: controllerOf(pod)?.uid,
    request,
    weight: podNonZeroRequest(reserved, request),
    hostPorts: hostPortsOf(pod),
    claims: claimsOf(pod),
    tolerations: spec?.tolerations ?? [],
    requiredAffinity: affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [],
    requiredAntiAffinity: affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [],
    preferredAffinity: weighted(affinity?.podAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
    preferredAntiAffinity: weighted(affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
    spread: spec?.topologySpreadConstraints ?? [],
    stated: [],
    nodeName: spec?.nodeName ?? "",
    nodeSelector: spec?.nodeSelector,
    requiredNodeTerms: nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms,
    preferredNodeTerms: nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [],
  };
  const declaresNothing = affinity?.podAffinity === undefined && affinity?.podAntiAffinity === undefined;
  return declaresNothing ? info : { ...info, stated: declaredTerms(info) };
}

/** Reuses `info` for a new version of a scheduled pod; undefined if a field that plug-ins read has changed. */
export function renewedInfo(info: PodInfo, pod: Pod): PodInfo | undefined {
  const { metadata } = pod;
  const isSame =
    metadata?.uid === info.uid &&
    (typeof metadata.deletionTimestamp === "string") === info.terminating &&
    controllerOf(pod)?.uid === info.ownerUid &&
    jsonEqual(metadata.labels ?? {}, info.labels) &&
    reservesSame(info.pod, pod);
  return isSame ? { ...info, pod, startedMs: startedMsOf(pod) } : undefined;
}

function startedMsOf({ status }: Pod): number {
  return parseTime(status?.startTime) ?? Number.MAX_SAFE_INTEGER;
}

function claimsOf(pod: Pod): readonly PodClaim[] {
  const namespace = pod.metadata?.namespace ?? "";
  const claims = (pod.spec?.volumes ?? []).flatMap((volume): readonly PodClaim[] => {
    const name = volume.persistentVolumeClaim?.claimName;
    if (name !== undefined) return [{ key: `${namespace}/${name}`, isEphemeral: false }];
    return volume.ephemeral === undefined ? [] : [{ key: `${keyOf(pod)}-${volume.name}`, isEphemeral: true }];
  });
  // Several volumes may name one claim, which still needs only one PersistentVolume.
  return claims.length < 2 ? claims : [...new Map(claims.map((claim) => [claim.key, claim])).values()];
}

type Preferred = readonly { readonly weight: number; readonly podAffinityTerm: PodAffinityTerm }[] | undefined;

function weighted(terms: Preferred): readonly WeightedTerm[] {
  return (terms ?? []).map(({ weight, podAffinityTerm }) => ({ weight, term: podAffinityTerm }));
}

function hostPortsOf(pod: Pod): readonly HostPort[] {
  const containers = [
    ...(pod.spec?.containers ?? []),
    ...(pod.spec?.initContainers ?? []).filter((item) => item.restartPolicy === "Always"),
  ];
  return containers.flatMap((container) =>
    (container.ports ?? [])
      .map((port) => ({
        ip: port.hostIP ?? "0.0.0.0",
        protocol: port.protocol ?? "TCP",
        port: port.hostPort ?? (pod.spec?.hostNetwork === true ? port.containerPort : 0),
      }))
      .filter(({ port }) => port > 0),
  );
}
