// Upstream's well-known labels and annotations that have an effect there and none in Keelson. The API server names them
// in a warning when a write sets one, and docs/reference/unsupported.md lists them.
import type { KubeObject } from "../object/kube-object.ts";

export type MetadataWithoutEffect = {
  /** The kind's definition, such as `core.v1.Pod`. */
  readonly definition: string;
  readonly map: "annotations" | "labels";
  readonly key: string;
  /** What is missing, and what to use instead. */
  readonly missing: string;
  /** A value that asks for what Keelson does anyway. */
  readonly harmless?: RegExp;
};

const noHints = { missing: "no hints are computed; use spec.trafficDistribution", harmless: /^(disabled)?$/i };

export const metadataWithoutEffect: readonly MetadataWithoutEffect[] = [
  {
    definition: "apps.v1.Deployment",
    map: "annotations",
    key: "deprecated.deployment.rollback.to",
    missing: "nothing is rolled back; use kubectl rollout undo",
  },
  {
    definition: "core.v1.Namespace",
    map: "annotations",
    key: "scheduler.alpha.kubernetes.io/node-selector",
    missing: "pods may run on any node; use a MutatingAdmissionPolicy instead of the plugin PodNodeSelector",
    harmless: /^$/,
  },
  {
    definition: "core.v1.PersistentVolume",
    map: "annotations",
    key: "pv.beta.kubernetes.io/gid",
    missing: "pods do not get this group; use their supplementalGroups",
  },
  {
    definition: "core.v1.Pod",
    map: "labels",
    key: "kubernetes.io/os",
    missing: "a Linux node runs the pod all the same; use spec.os or a node selector",
    harmless: /^linux$/,
  },
  { definition: "core.v1.Service", map: "annotations", key: "service.kubernetes.io/topology-aware-hints", ...noHints },
  { definition: "core.v1.Service", map: "annotations", key: "service.kubernetes.io/topology-mode", ...noHints },
];

const byDefinition = Map.groupBy(metadataWithoutEffect, ({ definition }) => definition);

/** A warning for each label or annotation without an effect that `object` has. */
export function metadataEffectWarnings(object: KubeObject | undefined, definition: string): readonly string[] {
  return (byDefinition.get(definition) ?? []).flatMap(({ map, key, missing, harmless }) => {
    const value = object?.metadata[map]?.[key];
    if (value === undefined || harmless?.test(value) === true) return [];
    return [`metadata.${map}[${key}]: has no effect in Keelson: ${missing}`];
  });
}
