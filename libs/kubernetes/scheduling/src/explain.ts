// Runs one scheduling cycle on plain objects and keeps every intermediate result, for `keelson replay`. Unlike a real
// cycle, it evaluates every filter on every node.
import {
  type CSIDriver,
  type CSINode,
  type CSIStorageCapacity,
  type VolumeAttachment,
  classOfClaim,
  classOfVolume,
  hasLabels,
  keyOf,
  type Namespace,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  type Service,
  type StorageClass,
} from "@keelson/api";
import { ClusterCache } from "./cluster/cluster-cache.ts";
import { podInfo, type PodInfo } from "./cluster/pod-info.ts";
import type { VolumeView } from "./cluster/volume-view.ts";
import type { Rejection } from "./framework.ts";
import { classOf } from "./pod-class.ts";
import type { SchedulingProfile } from "./profile.ts";
import { type PluginScores, scoreNodes } from "./schedule.ts";

export type ClusterObjects = {
  readonly nodes: readonly Node[];
  readonly pods: readonly Pod[];
  readonly services: readonly Service[];
  readonly namespaces: readonly Namespace[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly volumes: readonly PersistentVolume[];
  readonly storageClasses: readonly StorageClass[];
  readonly csiNodes?: readonly CSINode[];
  readonly csiDrivers?: readonly CSIDriver[];
  readonly capacities?: readonly CSIStorageCapacity[];
  readonly attachments?: readonly VolumeAttachment[];
};

export type NodeVerdict = {
  readonly node: string;
  /** Empty if the pod fits. */
  readonly rejections: readonly Pick<Rejection, "plugin" | "reasons">[];
  /** The weighted sum of `scores`; undefined for a rejected node. */
  readonly total: number | undefined;
  readonly scores: PluginScores;
};

/** The nodes that fit come first, the best at the top. */
export function explainScheduling(
  objects: ClusterObjects,
  subject: Pod,
  profile: SchedulingProfile,
): readonly NodeVerdict[] {
  const view = cacheOf(objects, subject);
  const pod = podInfo(subject);
  const filtered = filterAll(view, pod, profile);
  const fitting = filtered.filter(({ rejections }) => rejections.length === 0).map(({ state }) => state);
  const podClass = classOf(pod, view, profile);
  for (const state of fitting) podClass.assess(state);
  const slots = Int32Array.from(fitting, ({ slot }) => slot);
  const byPlugin = slots.length === 0 ? undefined : scoreNodes({ pod, view, profile }, slots, podClass).byPlugin;
  const positions = new Map(fitting.map((state, position) => [state, position]));
  const verdicts = filtered.map(({ state, rejections }): NodeVerdict => {
    const position = positions.get(state);
    const scores: Record<string, number> = {};
    let total = 0;
    for (const { name, weight } of position === undefined ? [] : profile.scores) {
      const score = byPlugin?.get(name)?.[position ?? 0] ?? podClass.scoreOf(name, state.slot);
      if (score !== undefined) scores[name] = score;
      total += (score ?? 0) * weight;
    }
    return { node: state.name, rejections, total: position === undefined ? undefined : total, scores };
  });
  return verdicts.sort((a, b) => (b.total ?? -1) - (a.total ?? -1));
}

function filterAll(view: ClusterCache, pod: PodInfo, { filters }: SchedulingProfile) {
  const perNode = filters.flatMap((plugin) => ("ofNode" in plugin ? (plugin.ofNode(pod) ?? []) : []));
  const crossNode = filters.flatMap((plugin) => ("ofCluster" in plugin ? (plugin.ofCluster(pod, view) ?? []) : []));
  return view.nodes.map((state) => {
    const nominated = view.promisedBefore(pod, state.name);
    const node = nominated.length === 0 ? state : state.with(nominated);
    const all = [...perNode.map((filter) => filter(node)), ...crossNode.map((filter) => filter(state.slot))];
    return {
      state,
      rejections: all.flatMap((one) => (one === undefined ? [] : { plugin: one.plugin, reasons: one.reasons })),
    };
  });
}

function cacheOf(objects: ClusterObjects, subject: Pod): ClusterCache {
  const namespaces = new Map(objects.namespaces.map((namespace) => [keyOf(namespace), namespace.metadata.labels]));
  const services = Map.groupBy(objects.services, ({ metadata }) => metadata.namespace ?? "");
  const cache = new ClusterCache({
    namespaceLabels: (name) => namespaces.get(name),
    serviceSelectors: (namespace, labels) =>
      (services.get(namespace) ?? [])
        .map(({ spec }) => spec?.selector ?? {})
        .filter((selector) => Object.keys(selector).length > 0 && hasLabels(labels, selector)),
    volumes: volumesOf(objects),
  });
  for (const node of objects.nodes) cache.setNode(node);
  for (const pod of objects.pods) {
    const { phase, nominatedNodeName = "" } = pod.status ?? {};
    if (keyOf(pod) === keyOf(subject) || phase === "Succeeded" || phase === "Failed") continue;
    if ((pod.spec?.nodeName ?? "") !== "") cache.setPod(pod);
    else if (nominatedNodeName !== "") cache.promises.promise(podInfo(pod), nominatedNodeName);
  }
  return cache;
}

function volumesOf(objects: ClusterObjects): VolumeView {
  const {
    claims,
    volumes,
    storageClasses,
    csiNodes = [],
    csiDrivers = [],
    capacities = [],
    attachments = [],
  } = objects;
  return {
    csi: {
      node: (name) => csiNodes.find((node) => keyOf(node) === name),
      driver: (name) => csiDrivers.find((driver) => keyOf(driver) === name),
      capacities: (name) => capacities.filter(({ storageClassName }) => storageClassName === name),
      attachments: (name) => attachments.filter(({ spec }) => spec.nodeName === name),
    },
    claim: (key) => claims.find((claim) => keyOf(claim) === key),
    volume: (name) => volumes.find((volume) => keyOf(volume) === name),
    storageClass: (name) => storageClasses.find((storageClass) => keyOf(storageClass) === name),
    candidates: (claim) =>
      volumes.filter((volume) => {
        const ref = volume.spec?.claimRef;
        if (ref === undefined) return classOfVolume(volume) === (classOfClaim(claim) ?? "");
        return `${ref.namespace ?? ""}/${ref.name ?? ""}` === keyOf(claim);
      }),
  };
}
