// Why a workload does not have all its pods ready.
import type { JsonObject } from "@keelson/api";
import { conditionOf, fieldAt, listAt, textAt } from "../json.ts";
import { builtinRef, isCustom, isResource } from "../object-ref.ts";
import { uidOf } from "../owners.ts";
import { latestWarning } from "../queries/events.ts";
import type { Found, Reader } from "../reader.ts";
import { ownedBy, podProblems, problemsOf } from "./related.ts";
import { ifMissing, type Wait, wait, type WaitRule, whoSet } from "./wait.ts";

const count = (object: JsonObject, ...path: readonly string[]): number => Number(textAt(object, ...path));

export const deploymentWaits: WaitRule = async (context, found) => {
  const { ref, object } = found;
  if (fieldAt(object, "spec", "paused") === true)
    return [wait(ref, "is paused", { change: await whoSet(context.reader, found, ["spec", "paused"]) })];
  const wanted = count(object, "spec", "replicas");
  const [updated, available] = [
    count(object, "status", "updatedReplicas"),
    count(object, "status", "availableReplicas"),
  ];
  if (updated === wanted && available === wanted && count(object, "status", "replicas") === wanted) return [];
  const revisionOf = (set: Found): number =>
    count(set.object, "metadata", "annotations", "deployment.kubernetes.io/revision");
  const sets = (await ownedBy(context.reader, found, "replicasets.apps")).sort((a, b) => revisionOf(b) - revisionOf(a));
  const active = sets.filter(
    (set) => count(set.object, "spec", "replicas") + count(set.object, "status", "replicas") > 0,
  );
  const message = `is not rolled out: ${updated} of ${wanted} replicas are updated, ${available} available`;
  return [wait(ref, message, { waits: await problemsOf(context, active) })];
};

/** ReplicaSets, ReplicationControllers, StatefulSets, DaemonSets and Jobs. */
export const podOwnerWaits: WaitRule = async (context, found) => {
  const { reader } = context;
  const { ref, object } = found;
  if (fieldAt(object, "spec", "suspend") === true)
    return [wait(ref, "is suspended", { change: await whoSet(reader, found, ["spec", "suspend"]) })];
  const { message, wanted } = progressOf(found);
  if (message === undefined) return [];
  const pods = await ownedBy(reader, found, "pods");
  const rejection =
    pods.length >= wanted
      ? ""
      : textAt(conditionOf(object, "ReplicaFailure"), "message") || (await latestWarning(reader, ref, uidOf(object)));
  if (rejection !== "")
    return [wait(ref, `cannot create pods: ${rejection}`, { waits: await rejectionWaits(reader, found, rejection) })];
  const waits = await podProblems(context, pods);
  return isResource(ref, "jobs.batch") && waits.length === 0 && wanted > 0 ? [] : [wait(ref, message, { waits })];
};

/** `message` is undefined if the workload has reached its goal. */
function progressOf({ ref, object }: Found): { readonly message: string | undefined; readonly wanted: number } {
  if (isResource(ref, "jobs.batch")) {
    const failed = conditionOf(object, "Failed");
    if (textAt(failed, "status") === "True") return { message: `has failed: ${textAt(failed, "message")}`, wanted: 0 };
    const isComplete = textAt(conditionOf(object, "Complete"), "status") === "True";
    return { message: isComplete ? undefined : "has not finished", wanted: 1 };
  }
  const [wanted, ready] = isResource(ref, "daemonsets.apps")
    ? [count(object, "status", "desiredNumberScheduled"), count(object, "status", "numberReady")]
    : [count(object, "spec", "replicas"), count(object, "status", "readyReplicas")];
  return { message: ready >= wanted ? undefined : `has ${ready} of ${wanted} pods ready`, wanted };
}

/** The object that an admission plug-in names when it rejects a pod. */
async function rejectionWaits(reader: Reader, owner: Found, message: string): Promise<readonly Wait[]> {
  const { namespace } = owner.ref;
  const account = /serviceaccount "([^"]+)" not found/.exec(message)?.[1];
  if (account !== undefined) {
    const path = ["spec", "template", "spec", "serviceAccountName"];
    return ifMissing(reader, builtinRef("serviceaccounts", namespace, account), owner, path);
  }
  const quota = /(?:exceeded|failed) quota: ([a-z0-9.-]+)/.exec(message)?.[1];
  const policy = /ValidatingAdmissionPolicy '([^']+)'/.exec(message)?.[1];
  const suspects = [
    { ref: builtinRef("resourcequotas", namespace, quota ?? ""), path: ["spec"], message: "does not allow them" },
    {
      ref: builtinRef("validatingadmissionpolicies.admissionregistration.k8s.io", "", policy ?? ""),
      path: ["spec"],
      message: "denies them",
    },
    {
      ref: builtinRef("namespaces", "", message.includes("violates PodSecurity") ? namespace : ""),
      path: ["metadata", "labels", "pod-security.kubernetes.io/enforce"],
      message: "enforces a Pod Security Standard that they violate",
    },
  ];
  for (const suspect of suspects) {
    const object = await reader.get(suspect.ref);
    if (object === undefined) continue;
    return [
      wait(suspect.ref, suspect.message, { change: await whoSet(reader, { ref: suspect.ref, object }, suspect.path) }),
    ];
  }
  return [];
}

export const cronJobWaits: WaitRule = async (context, found) => {
  if (fieldAt(found.object, "spec", "suspend") === true)
    return [wait(found.ref, "is suspended", { change: await whoSet(context.reader, found, ["spec", "suspend"]) })];
  const waits = await problemsOf(context, (await ownedBy(context.reader, found, "jobs.batch")).slice(-1));
  return waits.length === 0 ? [] : [wait(found.ref, "has a problem with its latest Job", { waits })];
};

const goodConditions: ReadonlySet<string> = new Set([
  "Ready",
  "Available",
  "Established",
  "AbleToScale",
  "ScalingActive",
]);
const ownable = ["deployments.apps", "statefulsets.apps", "jobs.batch", "persistentvolumeclaims", "pods"];

/** Any other kind: its conditions, and for a custom resource the workloads that it owns. */
export const conditionWaits: WaitRule = async (context, found) => {
  const unmet = listAt(found.object, "status", "conditions").find(
    (condition) => goodConditions.has(textAt(condition, "type")) && textAt(condition, "status") !== "True",
  );
  const owned: Found[] = [];
  for (const resource of isCustom(found.ref) ? ownable : [])
    owned.push(...(await ownedBy(context.reader, found, resource, { isNamedAfter: false })));
  const waits = await problemsOf(context, owned);
  if (unmet === undefined) return waits.length === 0 ? [] : [wait(found.ref, "owns objects that are stuck", { waits })];
  const detail = textAt(unmet, "message") || textAt(unmet, "reason");
  return [wait(found.ref, `is not ${textAt(unmet, "type")}${detail === "" ? "" : `: ${detail}`}`, { waits })];
};
