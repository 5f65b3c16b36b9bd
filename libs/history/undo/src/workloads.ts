// What a change to a workload does to its pods and claims.
import { fieldAt, jsonEqual, type JsonObject, type JsonValue, listAt, objectAt, textAt } from "@keelson/api";
import { referencesOf } from "@keelson/findings";
import { type ObjectRef, resourceName } from "@keelson/history";

/** Fields of workloads whose change can make the controller delete pods, or the Jobs that hold them. */
const disruptiveFields = [
  ...["template", "ordinals", "paused", "updateStrategy"],
  ...["suspend", "parallelism", "completions", "activeDeadlineSeconds", "backoffLimit", "ttlSecondsAfterFinished"],
  ...["concurrencyPolicy", "successfulJobsHistoryLimit", "failedJobsHistoryLimit"],
];

/** True if the workload's controller may delete any of its pods after this change. */
export function replacesPods(before: JsonObject, after: JsonObject): boolean {
  return replicasOf(after) < replicasOf(before) || replacesAllPods(before, after);
}

/** True if the workload's controller may create pods after this change. Without `before`, the workload is new. */
export function startsPods(before: JsonObject | undefined, after: JsonObject): boolean {
  return before === undefined || replacesPods(before, after) || replacesPods(after, before);
}

/** True for a workload that takes over the orphans of its predecessor. A Job does not, because its selector names its UID. */
export function adoptsOrphans(ref: ObjectRef): boolean {
  return /^(?:(?:deployment|statefulset|daemonset|replicaset)s\.apps|replicationcontrollers)$/.test(resourceName(ref));
}

export function replacesAllPods(before: JsonObject, after: JsonObject): boolean {
  return disruptiveFields.some((name) => !jsonEqual(fieldAt(before, "spec", name), fieldAt(after, "spec", name)));
}

export function replicasOf(workload: JsonObject): number {
  return Number(fieldAt(workload, "spec", "replicas") ?? 1);
}

/** Of a pod or any workload. */
function volumesOf(object: JsonObject): readonly JsonValue[] {
  return [[], ["spec", "template"], ["spec", "jobTemplate", "spec", "template"]].flatMap((path) =>
    listAt(objectAt(object, ...path), "spec", "volumes"),
  );
}

export function hasEphemeralVolumes(object: JsonObject): boolean {
  return volumesOf(object).some((volume) => fieldAt(volume, "ephemeral") !== undefined);
}

/** The names of the claims that its pods need, and that no controller creates for them. */
export function mountedClaims(object: JsonObject): ReadonlySet<string> {
  const references = referencesOf({ spec: { volumes: volumesOf(object) } });
  return new Set(references.flatMap(({ ref }) => (ref.resource === "persistentvolumeclaims" ? ref.name : [])));
}

export function deletesClaims(set: JsonObject | undefined, when: "whenScaled" | "whenDeleted"): boolean {
  return textAt(set, "spec", "persistentVolumeClaimRetentionPolicy", when) === "Delete";
}

function firstOrdinalOf(set: JsonObject): number {
  return Number(fieldAt(set, "spec", "ordinals", "start") ?? 0);
}

export function hasOrdinal(set: JsonObject, ordinal: number): boolean {
  return ordinal >= firstOrdinalOf(set) && ordinal < firstOrdinalOf(set) + replicasOf(set);
}

/** The ordinals that a change to a StatefulSet takes away: those below its new range, and those above. */
export function* removedOrdinals(before: JsonObject, after: JsonObject): Generator<number> {
  const [first, firstKept] = [firstOrdinalOf(before), firstOrdinalOf(after)];
  const end = first + replicasOf(before);
  for (let ordinal = first; ordinal < Math.min(end, firstKept); ordinal++) yield ordinal;
  for (let ordinal = Math.max(first, firstKept + replicasOf(after)); ordinal < end; ordinal++) yield ordinal;
}

/** The names of a StatefulSet's claims, without the ordinal. */
export function claimPrefixesOf(set: JsonObject): readonly string[] {
  const name = textAt(set, "metadata", "name");
  return listAt(set, "spec", "volumeClaimTemplates").map((one) => `${textAt(one, "metadata", "name")}-${name}`);
}

/** The ordinal of the StatefulSet's replica that a claim of this name belongs to, if any. */
export function ordinalOfClaim(set: JsonObject, claim: string): number | undefined {
  const [, prefix = "", ordinal] = /^(.*)-(0|[1-9]\d*)$/.exec(claim) ?? [];
  return claimPrefixesOf(set).includes(prefix) ? Number(ordinal) : undefined;
}
