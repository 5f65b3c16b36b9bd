// The annotations by which Deployment and ReplicaSet keep track of each other; kubectl's rollout commands read them.
import { type Deployment, lastAppliedAnnotation, type ReplicaSet } from "@keelson/api";
import { revisionHistoryBytesMax } from "../limits.ts";
import { maxSurge } from "./rollout-limits.ts";

export const revisionAnnotation = "deployment.kubernetes.io/revision";
const revisionHistoryAnnotation = "deployment.kubernetes.io/revision-history";
const desiredAnnotation = "deployment.kubernetes.io/desired-replicas";
const maxAnnotation = "deployment.kubernetes.io/max-replicas";
export const templateHashLabel = "pod-template-hash";

/** Not copied from a Deployment to its ReplicaSets. */
const ownAnnotations = new Set([
  lastAppliedAnnotation,
  revisionAnnotation,
  revisionHistoryAnnotation,
  desiredAnnotation,
  maxAnnotation,
  "deprecated.deployment.rollback.to",
]);

type Annotations = Readonly<Record<string, string>>;

/** The revision as an exact 64-bit integer; 0 if there is none. */
export function revisionOf(object: { readonly metadata: { readonly annotations?: Annotations | undefined } }): bigint {
  return readRevision(object.metadata.annotations?.[revisionAnnotation]);
}

function readRevision(text: string | undefined): bigint {
  const value = /^[+-]?\d{1,19}$/.test(text ?? "") ? BigInt((text as string).replace("+", "")) : 0n;
  return BigInt.asIntN(64, value) === value ? value : 0n;
}

/** The Deployment's desired and maximum replica counts, recorded when a ReplicaSet is scaled. */
export function replicasAnnotations(deployment: Deployment): Annotations {
  const replicas = deployment.spec?.replicas ?? 1;
  return { [desiredAnnotation]: String(replicas), [maxAnnotation]: String(replicas + maxSurge(deployment)) };
}

export function desiredReplicas(set: ReplicaSet): number | undefined {
  return count(set.metadata.annotations?.[desiredAnnotation]);
}

export function maxReplicas(set: ReplicaSet): number | undefined {
  return count(set.metadata.annotations?.[maxAnnotation]);
}

/** What the annotations of the current ReplicaSet should be at `revision`. */
export function nextAnnotations(deployment: Deployment, set: ReplicaSet | undefined, revision: bigint): Annotations {
  const present = set?.metadata.annotations ?? {};
  const next: Record<string, string> = { ...present };
  for (const [name, value] of Object.entries(deployment.metadata.annotations ?? {}))
    if (!ownAnnotations.has(name)) next[name] = value;
  const before = present[revisionAnnotation];
  if (before === undefined || readRevision(before) < revision) {
    next[revisionAnnotation] = String(revision);
    if (set !== undefined && before !== undefined)
      next[revisionHistoryAnnotation] = history(present[revisionHistoryAnnotation], before);
  }
  return set === undefined ? { ...next, ...replicasAnnotations(deployment) } : next;
}

function history(present: string | undefined, revision: string): string {
  if (present === undefined || present === "") return revision;
  const revisions = [...present.split(","), revision];
  while (revisions.length > 1 && revisions.join(",").length > revisionHistoryBytesMax) revisions.shift();
  return revisions.join(",");
}

function count(text: string | undefined): number | undefined {
  const value = Number(text ?? NaN);
  return Number.isSafeInteger(value) ? value : undefined;
}
