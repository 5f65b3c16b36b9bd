// Warns when plain manifests belong to a Helm release or a GitOps application. `kubectl apply` deletes nothing, but the tool
// that will really apply them deletes what they no longer contain.
import type { KubeObject } from "@keelson/api";
import type { Apply } from "../../change.ts";
import type { Caveat } from "../../report.ts";
import { type Subject, subjectKey, type Write } from "../dry-runs.ts";
import type { Snapshot } from "../snapshot.ts";
import { trackingAnnotation } from "./argo-cd.ts";
import { ownerLabels } from "./flux.ts";
import { policyAnnotation, releaseAnnotations } from "./helm.ts";
import { annotationOf, caveatAbout, labelOf } from "./tool.ts";

/** What manages an object. `command` plans its removals too. */
type Manager = { readonly description: string; readonly command: string; readonly isHelm?: boolean };

/** These are named first, because they hold data. */
const dataKinds: ReadonlySet<string> = new Set([
  "PersistentVolumeClaim",
  "PersistentVolume",
  "Namespace",
  "CustomResourceDefinition",
]);

/** Returns a caveat for each release or application that the applied objects belong to, with its objects that they lack. */
export function unseenRemovals(change: Apply, writes: readonly Write[], snapshot: Snapshot): readonly Caveat[] {
  const found = writes.flatMap(
    (write) => (write.live === undefined ? renderedFor(write) : managerOf(write.live)) ?? [],
  );
  const managers = new Map(found.map((manager) => [manager.description, manager]));
  if (managers.size === 0) return [];
  const written = new Set(writes.map(subjectKey));
  const members = Map.groupBy(managedObjects(snapshot), ({ description }) => description);
  const existing = new Set(writes.flatMap(({ live }) => (live && managerOf(live)?.description) ?? []));
  return [...managers.values()].flatMap(({ description, command, isHelm }): readonly Caveat[] => {
    if (!members.has(description) && !existing.has(description)) return [];
    const start = `These objects belong to ${description}. Its removals are not seen: use ${command}.`;
    const missing = (members.get(description) ?? []).filter((one) => !written.has(subjectKey(one)));
    if (missing.length === 0) return [{ topic: "input", message: start, isUnknown: snapshot.unlisted.size > 0 }];
    // What `helm template` prints is the whole release, so Helm would delete the rest. Other input may be just a part.
    const weight =
      isHelm === true && change.isFromHelm === true ? { topic: "incomplete" as const } : { isUnknown: true };
    const data = missing.filter(({ type }) => dataKinds.has(type.kind));
    if (data.length > 0)
      return caveatAbout(data, `${start} The input lacks, and it may delete with their data,`, weight);
    return caveatAbout(missing, `${start} The input lacks, and it may delete,`, weight);
  });
}

function managerOf(object: KubeObject): Manager | undefined {
  const release = annotationOf(object, releaseAnnotations.name);
  if (release !== "") return helmRelease(release, annotationOf(object, releaseAnnotations.namespace));
  const kustomization = labelOf(object, ownerLabels.name);
  if (kustomization !== "") {
    const name = `${labelOf(object, ownerLabels.namespace)}/${kustomization}`;
    return { description: `the Flux Kustomization ${name}`, command: `--flux ${name}` };
  }
  const [tracked = ""] = annotationOf(object, trackingAnnotation).split(":");
  const application = (tracked || labelOf(object, "argocd.argoproj.io/instance")).replace("_", "/");
  if (application === "") return undefined;
  return { description: `the Argo CD Application ${application}`, command: `--argocd ${application}` };
}

/** A chart that renames all its objects has none that exists. By convention, their labels still name the release. */
function renderedFor({ wanted, namespace }: Write): Manager | undefined {
  const release = labelOf(wanted, "app.kubernetes.io/instance");
  return labelOf(wanted, "app.kubernetes.io/managed-by") === "Helm" && release !== ""
    ? helmRelease(release, namespace)
    : undefined;
}

function helmRelease(name: string, namespace: string): Manager {
  return {
    description: `the Helm release ${name} in ${namespace}`,
    command: "keelson plan helm upgrade",
    isHelm: true,
  };
}

/** An object with an owner has only inherited the marks, as a ReplicaSet does from its Deployment. */
function* managedObjects({ collections }: Snapshot): Generator<Subject & Manager> {
  for (const { type, objects } of collections.values())
    for (const object of objects.values()) {
      const { namespace = "", name = "", ownerReferences = [] } = object.metadata;
      const isRemovable = ownerReferences.length === 0 && annotationOf(object, policyAnnotation) !== "keep";
      const manager = isRemovable ? managerOf(object) : undefined;
      if (manager !== undefined) yield { ...manager, type, namespace, name };
    }
}
