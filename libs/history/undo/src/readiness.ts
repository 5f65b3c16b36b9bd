// Says whether the controllers have carried out what an object asks for, as far as its own status shows that.
import { conditionOf, fieldAt, type JsonObject, textAt } from "@keelson/api";
import { type ObjectRef, resourceName } from "@keelson/history";
import { replicasOf } from "./workloads.ts";

/** What differs from the intended state. Waiting does not help if it `isFinal`. */
export type Shortfall = { readonly message: string; readonly isFinal?: boolean };

/** Returns undefined for an object that has reached its goal, or whose status has nothing to say about that. */
export function shortfallOf(ref: ObjectRef, object: JsonObject): Shortfall | undefined {
  const rule = rules.get(resourceName(ref));
  const observed =
    fieldAt(object, "status", "observedGeneration") ?? (workloads.has(resourceName(ref)) ? 0 : undefined);
  if (typeof observed === "number" && observed < Number(fieldAt(object, "metadata", "generation") ?? 0))
    return { message: "has not been seen by its controller yet" };
  return (rule ?? lacksCondition("Ready"))(object);
}

type Rule = (object: JsonObject) => Shortfall | undefined;

const workloads: ReadonlyMap<string, Rule> = new Map([
  ["deployments.apps", deploymentShortfall],
  ["statefulsets.apps", statefulSetShortfall],
  ["daemonsets.apps", daemonSetShortfall],
  ["replicasets.apps", replicaSetShortfall],
  ["replicationcontrollers", replicaSetShortfall],
]);

const rules: ReadonlyMap<string, Rule> = new Map([
  ...workloads,
  ["pods", podShortfall],
  ["persistentvolumeclaims", claimShortfall],
  ["volumesnapshots.snapshot.storage.k8s.io", snapshotShortfall],
  ["customresourcedefinitions.apiextensions.k8s.io", lacksCondition("Established")],
  ["apiservices.apiregistration.k8s.io", lacksCondition("Available")],
]);

function count(object: JsonObject, field: string): number {
  return Number(fieldAt(object, "status", field) ?? 0);
}

function deploymentShortfall(object: JsonObject): Shortfall | undefined {
  const wanted = replicasOf(object);
  const updated = count(object, "updatedReplicas");
  const available = count(object, "availableReplicas");
  const old = count(object, "replicas") - updated;
  if (updated === wanted && available === wanted && old === 0) return undefined;
  if (old > 0 && fieldAt(object, "spec", "paused") === true)
    return { message: "is paused, and keeps its pods", isFinal: true };
  return {
    message: `is not rolled out: of ${wanted} replicas, ${updated} are updated, ${available} available and ${old} old`,
  };
}

function statefulSetShortfall(object: JsonObject): Shortfall | undefined {
  const wanted = replicasOf(object);
  const updated = count(object, "updatedReplicas");
  const ready = count(object, "readyReplicas");
  const partition = Number(fieldAt(object, "spec", "updateStrategy", "rollingUpdate", "partition") ?? 0);
  const hasOldPods = count(object, "replicas") - updated > partition;
  if (!hasOldPods && ready === wanted && count(object, "replicas") === wanted) return undefined;
  if (hasOldPods && updatesOnDelete(object)) return keepsPodsUntilDeleted;
  const remedy = hasOldPods && ready < wanted ? ". It may not replace a pod that is not ready: delete that pod" : "";
  return { message: `is not rolled out: of ${wanted} replicas, ${updated} are updated and ${ready} ready${remedy}` };
}

function daemonSetShortfall(object: JsonObject): Shortfall | undefined {
  const wanted = count(object, "desiredNumberScheduled");
  const updated = count(object, "updatedNumberScheduled");
  const available = count(object, "numberAvailable");
  if (updated === wanted && available === wanted) return undefined;
  if (updated < count(object, "currentNumberScheduled") && updatesOnDelete(object)) return keepsPodsUntilDeleted;
  return { message: `is not rolled out: of ${wanted} pods, ${updated} are updated and ${available} available` };
}

function updatesOnDelete(object: JsonObject): boolean {
  return textAt(object, "spec", "updateStrategy", "type") === "OnDelete";
}

const keepsPodsUntilDeleted: Shortfall = { message: "updates its pods only when you delete them", isFinal: true };

function replicaSetShortfall(object: JsonObject): Shortfall | undefined {
  const ready = count(object, "readyReplicas");
  return ready === replicasOf(object) ? undefined : { message: `has ${ready} of ${replicasOf(object)} pods ready` };
}

function podShortfall(object: JsonObject): Shortfall | undefined {
  const phase = textAt(object, "status", "phase");
  if (phase === "Succeeded" || textAt(conditionOf(object, "Ready"), "status") === "True") return undefined;
  return { message: `is ${phase || "Pending"}, and not ready`, isFinal: phase === "Failed" };
}

/** A claim that names no volume may rightly wait for its first pod. */
function claimShortfall(object: JsonObject): Shortfall | undefined {
  const volume = textAt(object, "spec", "volumeName");
  if (volume === "" || textAt(object, "status", "phase") === "Bound") return undefined;
  return { message: `is not bound to persistentvolume/${volume}` };
}

function snapshotShortfall(object: JsonObject): Shortfall | undefined {
  if (fieldAt(object, "status", "readyToUse") === true) return undefined;
  return { message: withDetail("is not ready to use", textAt(object, "status", "error", "message")) };
}

/** An object without the condition passes, because most kinds never report it. */
function lacksCondition(type: string): Rule {
  return (object) => {
    const condition = conditionOf(object, type);
    if (condition === undefined || textAt(condition, "status") === "True") return undefined;
    return { message: withDetail(`is not ${type}`, textAt(condition, "message")) };
  };
}

function withDetail(message: string, detail: string): string {
  return detail === "" ? message : `${message}: ${detail}`;
}
