// Finds the ReplicaSets and ControllerRevisions that a workload keeps only for a rollback. They hold its earlier pod templates.
import { fieldAt, type JsonObject, numberAt, textAt } from "@keelson/api";
import { isResource } from "@keelson/findings/object-ref";
import type { Found } from "../reader.ts";

const deploymentRevision = ["metadata", "annotations", "deployment.kubernetes.io/revision"];

/** `siblings` are the existing objects that `owner` controls. One that a pod or the owner still uses is never former. */
export function formerRevisionsOf(owner: JsonObject, siblings: readonly Found[]): readonly Found[] {
  // Until the controller has seen the owner's latest change, any revision may become the current one again.
  if (numberAt(owner, "status", "observedGeneration") !== numberAt(owner, "metadata", "generation")) return [];
  const ofKind = (name: string): readonly Found[] => siblings.filter(({ ref }) => isResource(ref, name));
  const idleSets = withoutNewest(ofKind("replicasets.apps"), (set) =>
    Number(textAt(set, ...deploymentRevision)),
  ).filter(({ object }) => fieldAt(object, "spec", "replicas") === 0 && !numberAt(object, "status", "replicas"));
  // A StatefulSet's pods have the revision's name in this label, and a DaemonSet's its hash.
  const used = new Set([
    ...ofKind("pods").map(({ object }) => textAt(object, "metadata", "labels", "controller-revision-hash")),
    textAt(owner, "status", "currentRevision"),
    textAt(owner, "status", "updateRevision"),
  ]);
  const unusedRevisions = withoutNewest(ofKind("controllerrevisions.apps"), (one) => Number(one["revision"])).filter(
    ({ ref }) => !used.has(ref.name) && !used.has(ref.name.slice(ref.name.lastIndexOf("-") + 1)),
  );
  return [...idleSets, ...unusedRevisions];
}

function withoutNewest(revisions: readonly Found[], numberOf: (object: JsonObject) => number): readonly Found[] {
  const newest = revisions.reduce((max, { object }) => Math.max(max, numberOf(object) || 0), 0);
  return revisions.filter(({ object }) => numberOf(object) < newest);
}
