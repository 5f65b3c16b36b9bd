// The generic part of PUT and of the result of a PATCH: preconditions, fields that never change, generation.
// Follows rest.BeforeUpdate and the store's GuaranteedUpdate.
import {
  badRequest,
  builtinKinds,
  conflict,
  type FailureStatus,
  type FieldProblem,
  invalid,
  jsonEqual,
  type KubeObject,
  modifiedConflict,
  parseApiVersion,
  strategyOf,
  subresourceOf,
} from "@keelson/api";
import { withMeta } from "../object.ts";
import type { Strategy, VerbTarget } from "./strategy.ts";

export type UpdateResult =
  | {
      readonly ok: true;
      readonly object: KubeObject;
      /** The last finalizer was removed, so the object must now be deleted. */ readonly finished: boolean;
    }
  | { readonly ok: false; readonly status: FailureStatus };

/** The object's name and namespace must be those of the path; an absent namespace is filled in. */
export function checkIdentity(
  object: KubeObject,
  target: VerbTarget,
): { readonly ok: true; readonly object: KubeObject } | { readonly ok: false; readonly status: FailureStatus } {
  const { name = "", namespace = "" } = object.metadata;
  if (name === "") {
    const message = `the name of the object (${target.name} based on URL) was undeterminable: name must be provided`;
    return { ok: false, status: badRequest(message) };
  }
  if (name !== target.name) {
    return {
      ok: false,
      status: badRequest(`the name of the object (${name}) does not match the name on the URL (${target.name})`),
    };
  }
  if (target.kind.namespaced && namespace !== "" && namespace !== target.namespace) {
    return {
      ok: false,
      status: badRequest("the namespace of the provided object does not match the namespace sent on the request"),
    };
  }
  return {
    ok: true,
    object: withMeta(object, { name: target.name, namespace: target.kind.namespaced ? target.namespace : undefined }),
  };
}

/** Conflict unless the writer's resourceVersion and uid, where given, are those of the stored object. */
export function checkPreconditions(
  object: KubeObject,
  stored: KubeObject,
  target: VerbTarget,
  strategy: Strategy,
): FailureStatus | undefined {
  const { resourceVersion = "", uid = "" } = object.metadata;
  const resource = target.kind;
  if (uid !== "" && uid !== stored.metadata.uid) {
    return conflict(
      resource,
      target.name,
      `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${stored.metadata.uid ?? ""}`,
    );
  }
  if (resourceVersion === "" || resourceVersion === "0") {
    if (strategy.allowUnconditionalUpdate) return undefined;
    const problem: FieldProblem = {
      type: "FieldValueInvalid",
      field: "metadata.resourceVersion",
      message: "Invalid value: 0: must be specified for an update",
    };
    // Upstream names the resource here, where it otherwise names the kind.
    return invalid({ group: resource.group, kind: resource.resource }, target.name, [problem]);
  }
  return resourceVersion === stored.metadata.resourceVersion ? undefined : modifiedConflict(resource, target.name);
}

/** Completes an update from `stored` to `wanted`. Runs after mutating admission. */
export function finishUpdate(
  wanted: KubeObject,
  stored: KubeObject,
  target: VerbTarget & { readonly subresource: string },
  strategy: Strategy,
): UpdateResult {
  const old = stored.metadata;
  // The client cannot set the generation, but a strategy may raise it.
  const prepared = strategy.prepareForUpdate(
    withMeta(wanted, { generation: old.generation }),
    stored,
    target.subresource,
  );
  let next = withMeta(prepared, {
    uid: old.uid,
    resourceVersion: old.resourceVersion,
    creationTimestamp: old.creationTimestamp,
    deletionTimestamp: old.deletionTimestamp,
    deletionGracePeriodSeconds: old.deletionGracePeriodSeconds,
    selfLink: undefined,
  });
  const hasOwnStatus = target.kind.custom === undefined || subresourceOf(target.kind, "status") !== undefined;
  const countsAnnotations = strategy.generationCountsAnnotations === true && target.subresource === "";
  if (
    strategy.hasGeneration &&
    (specChanged(next, stored) ||
      (countsAnnotations && !jsonEqual(next.metadata.annotations, old.annotations)) ||
      (!hasOwnStatus && !jsonEqual(next["status"], stored["status"])))
  )
    next = withMeta(next, { generation: (old.generation ?? 0) + 1 });
  const problems = [
    ...(target.subresource === "" ? deletionProblems(wanted, stored) : []),
    ...finalizerProblems(next, stored),
    ...strategy.validateUpdate(next, stored, target.subresource),
  ];
  if (problems.length > 0) return { ok: false, status: invalid(target.kind, target.name, problems) };
  const finished =
    old.deletionTimestamp !== undefined &&
    old.deletionTimestamp !== null &&
    (old.deletionGracePeriodSeconds ?? 0) === 0 &&
    !hasFinalizers(next);
  return { ok: true, object: next, finished };
}

/** True when finalizers still hold the object: those in its metadata, or those that its kind keeps elsewhere. */
export function hasFinalizers(object: KubeObject): boolean {
  if ((object.metadata.finalizers ?? []).length > 0) return true;
  const { group = "", version = "" } = parseApiVersion(object.apiVersion ?? "") ?? {};
  const kind = builtinKinds.byKind(group, version, object.kind ?? "");
  return kind !== undefined && (strategyOf(kind).deletion.finalizers?.(object) ?? []).length > 0;
}

/** Everything except metadata and status counts as spec; so does status if the kind has no status subresource. */
function specChanged(next: KubeObject, stored: KubeObject): boolean {
  const names = new Set([...Object.keys(next), ...Object.keys(stored)]);
  for (const name of names) {
    if (name === "metadata" || name === "status" || name === "apiVersion" || name === "kind") continue;
    if (!jsonEqual(next[name], stored[name])) return true;
  }
  return false;
}

/** Only DELETE starts a deletion or changes its grace period. */
function deletionProblems({ metadata: wanted }: KubeObject, { metadata: old }: KubeObject): FieldProblem[] {
  const immutable = (field: string, value: unknown): FieldProblem => ({
    type: "FieldValueInvalid",
    field: `metadata.${field}`,
    message: `Invalid value: ${JSON.stringify(value)}: field is immutable`,
  });
  const { deletionTimestamp: time, deletionGracePeriodSeconds: seconds = old.deletionGracePeriodSeconds } = wanted;
  return [
    ...(typeof time === "string" && typeof old.deletionTimestamp !== "string"
      ? [immutable("deletionTimestamp", time)]
      : []),
    ...(seconds === old.deletionGracePeriodSeconds ? [] : [immutable("deletionGracePeriodSeconds", seconds)]),
  ];
}

/** While an object is being deleted, finalizers may only be removed. */
function finalizerProblems(next: KubeObject, stored: KubeObject): FieldProblem[] {
  if (stored.metadata.deletionTimestamp === undefined || stored.metadata.deletionTimestamp === null) return [];
  const before = new Set(stored.metadata.finalizers ?? []);
  const added = (next.metadata.finalizers ?? []).filter((finalizer) => !before.has(finalizer));
  if (added.length === 0) return [];
  return [
    {
      type: "FieldValueForbidden",
      field: "metadata.finalizers",
      message: `Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{${added.map((name) => JSON.stringify(name)).join(", ")}}`,
    },
  ];
}
