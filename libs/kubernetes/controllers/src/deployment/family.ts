// A Deployment's ReplicaSets: the one with the current template, the old ones, and their totals.
import type { Deployment, PodTemplateSpec, ReplicaSet } from "@keelson/api";
import { sameJson } from "../shared/names.ts";
import { createdMs } from "../shared/pods.ts";
import { revisionOf, templateHashLabel } from "./annotations.ts";

export type Family = {
  readonly deployment: Deployment;
  /** The ReplicaSet with the current template (upstream's "new" ReplicaSet), if there is one. */
  readonly current: ReplicaSet | undefined;
  /** All others, oldest first. */
  readonly old: readonly ReplicaSet[];
  /** Both, oldest first. */
  readonly all: readonly ReplicaSet[];
};

export function familyOf(deployment: Deployment, sets: readonly ReplicaSet[]): Family {
  const all = [...sets].sort(byAge);
  // If several have the same template (after a restore or an adoption), the oldest is used.
  const current = all.find((set) => sameTemplate(set.spec?.template, deployment.spec?.template));
  return { deployment, current, old: all.filter((set) => set !== current), all };
}

/** Compares templates, ignoring the pod-template-hash label. */
function sameTemplate(a: PodTemplateSpec | undefined, b: PodTemplateSpec | undefined): boolean {
  return sameJson(withoutHash(a), withoutHash(b));
}

function withoutHash(template: PodTemplateSpec | undefined): unknown {
  const { [templateHashLabel]: _hash, ...labels } = template?.metadata?.labels ?? {};
  const { creationTimestamp: _created, labels: _labels, ...metadata } = template?.metadata ?? {};
  return { ...template, metadata: Object.keys(labels).length === 0 ? metadata : { ...metadata, labels } };
}

export function byAge(a: ReplicaSet, b: ReplicaSet): number {
  return createdMs(a) - createdMs(b) || ((a.metadata.name ?? "") < (b.metadata.name ?? "") ? -1 : 1);
}

export function replicasOf(set: ReplicaSet | undefined): number {
  return set === undefined ? 0 : (set.spec?.replicas ?? 1);
}

export function availableOf(set: ReplicaSet | undefined): number {
  return set?.status?.availableReplicas ?? 0;
}

export function sum(sets: readonly ReplicaSet[], count: (set: ReplicaSet) => number): number {
  return sets.reduce((total, set) => total + count(set), 0);
}

export function active(sets: readonly ReplicaSet[]): readonly ReplicaSet[] {
  return sets.filter((set) => replicasOf(set) > 0);
}

/** Revision that the current template has or gets. */
export function nextRevision({ current, old }: Family): bigint {
  const highestOld = old.map(revisionOf).reduce((highest, revision) => (revision > highest ? revision : highest), 0n);
  const present = current === undefined ? 0n : revisionOf(current);
  return present > highestOld ? present : highestOld + 1n;
}
