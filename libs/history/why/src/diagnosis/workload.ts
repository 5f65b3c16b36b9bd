// The pod that has a problem, the workload whose template it comes from, and the edits of that template.
import { controllerReference, jsonEqual, type JsonObject, objectAt, textAt } from "@keelson/api";
import { templatePathOf } from "@keelson/findings";
import {
  builtinRef,
  type Found,
  keyOfRef,
  type ObjectRef,
  ownerOf,
  type Path,
  type Reader,
  resourceName,
  type ResourceRef,
  valueAt,
  withField,
} from "@keelson/history";
import { type Edit, isCreation } from "./edits.ts";
import type { Dependency, Lead } from "./steps.ts";
import { findingDepthMax } from "./limits.ts";

export type Subject = {
  /** The pod, or the one that a controller failed to create. */
  readonly pod: JsonObject;
  /** The topmost built-in owner, or else the pod itself. */
  readonly workload: ObjectRef;
};

const resourcesByKind: ReadonlyMap<string, string> = new Map([
  ["Deployment", "deployments.apps"],
  ["ReplicaSet", "replicasets.apps"],
  ["StatefulSet", "statefulsets.apps"],
  ["DaemonSet", "daemonsets.apps"],
  ["ReplicationController", "replicationcontrollers"],
  ["Job", "jobs.batch"],
  ["CronJob", "cronjobs.batch"],
]);

/** `found` is a pod, or a workload that cannot create one. */
export async function subjectOf(reader: Reader, found: Found): Promise<Subject> {
  let top = found;
  for (let depth = 0; depth < findingDepthMax; depth++) {
    const ref = ownerOf(reader.kinds, top.ref, top.object);
    const object = ref && templatePathOf(ref) && (await reader.get(ref));
    if (ref === undefined || object === undefined) break;
    top = { ref, object };
  }
  const template = objectAt(found.object, ...(templatePathOf(found.ref) ?? []));
  return { pod: withField(template, ["metadata", "namespace"], found.ref.namespace), workload: top.ref };
}

/** A pod's workload, from names alone: a Deployment names its ReplicaSets after itself and their pods' hash. */
export function workloadOf({ ref, object }: Found): ObjectRef {
  const owner = controllerReference(object);
  const [resource, name] = [resourcesByKind.get(textAt(owner, "kind")), textAt(owner, "name")];
  if (resource === undefined) return ref;
  const suffix = `-${textAt(object, "metadata", "labels", "pod-template-hash")}`;
  return resource === "replicasets.apps" && name.endsWith(suffix)
    ? builtinRef("deployments.apps", ref.namespace, name.slice(0, -suffix.length))
    : builtinRef(resource, ref.namespace, name);
}

/** When an object was created, in Unix milliseconds. The time has whole seconds. */
export function createdMs({ object }: Found): number {
  return Date.parse(textAt(object, "metadata", "creationTimestamp"));
}

export function belongsTo(pod: Found, workload: ObjectRef): boolean {
  const own = workloadOf(pod);
  const isScheduledJob = resourceName(workload) === "cronjobs.batch" && resourceName(own) === "jobs.batch";
  return isScheduledJob ? own.name.replace(/-\d+$/, "") === workload.name : keyOfRef(own) === keyOfRef(workload);
}

/** An edit of a workload as an edit of its pods; undefined if it is outside the template. */
export function inTemplate(workload: ResourceRef, edit: Edit): Edit | undefined {
  const prefix = templatePathOf(workload) ?? [];
  const isInside = edit.path.length > prefix.length && prefix.every((name, index) => edit.path[index] === name);
  return isInside ? { ...edit, path: edit.path.slice(prefix.length) } : undefined;
}

export type PodEdit = Edit & {
  /** The field of the container or of the pod's spec or metadata: `image`, `volumes`, `labels`. */
  readonly field: string;
  /** Empty for a field of the pod. */
  readonly container: string;
};

export type TemplateWeights = {
  readonly weigh: (edit: PodEdit) => Lead | undefined;
  /** The last pod that worked. */
  readonly healthy: JsonObject | undefined;
  /** Whether the number of replicas could matter. */
  readonly hasScale?: boolean;
};

/** The workload's creation, and the edits of its template that reached the pod. */
export function templateDependency({ pod, workload }: Subject, weights: TemplateWeights): Dependency {
  const { weigh, healthy, hasScale = false } = weights;
  return {
    ref: workload,
    weigh: (whole) => {
      if (isCreation(whole)) return { weight: 3, reason: "template", text: "it created the workload", isOrigin: true };
      if (hasScale && isScale(whole))
        return { weight: scaleWeight(whole), reason: "scale", text: "it scaled the workload" };
      const edit = inTemplate(workload, whole);
      if (edit === undefined || jsonEqual(valueAt(pod, edit.path), edit.before)) return undefined;
      const lead = weigh({ ...edit, ...fieldOf(edit.path) });
      // Admission adds to a new container, such as the mount of its token, so an added item counts by its presence.
      const isAddedItem = edit.before === undefined && typeof edit.path.at(-1) === "object";
      const has = (one: JsonObject | undefined): boolean =>
        isAddedItem ? valueAt(one, edit.path) !== undefined : jsonEqual(valueAt(one, edit.path), edit.after);
      const isUntried = healthy !== undefined && has(pod) && !has(healthy);
      return lead && { ...lead, isUntried, isReadAtStart: true };
    },
  };
}

export function isScale({ path }: Edit): boolean {
  return path.length === 2 && path[1] === "replicas";
}

/** Scaling down frees resources. It is collected only so that an earlier scale can be taken back. */
export function scaleWeight({ before, after }: Edit): number {
  return Number(after) > Number(before) ? 2 : 1;
}

function fieldOf([, list, item, field]: Path): Pick<PodEdit, "field" | "container"> {
  const isContainer = (list === "containers" || list === "initContainers") && typeof item === "object";
  const name = (isContainer ? field : undefined) ?? list;
  return { field: typeof name === "string" ? name : "", container: isContainer ? item.value : "" };
}
