// Classifies the state of an object, from its row in the server's table or from the whole object. Pure.
import { conditionOf, fieldAt, isTerminating, type JsonObject, listAt, textAt } from "@keelson/api";

/** `none` is for kinds that report no state. */
export type Health = "ok" | "pending" | "failed" | "done" | "none";

export type State = { readonly health: Health; readonly label: string };

const statuses: readonly (readonly [RegExp, Health])[] = [
  [/^(?:Running|Ready|Active|Bound|Available|True)$/, "ok"],
  [/^(?:Completed?|Succeeded|Suspended|Released)$/, "done"],
  [/^(?:Pending|ContainerCreating|PodInitializing|Init:\d+\/\d+|Terminating|SchedulingGated|Ready,.*)$/, "pending"],
];

function healthOfStatus(status: string): Health {
  return statuses.find(([pattern]) => pattern.test(status))?.[1] ?? "failed";
}

function healthOfCounts(ready: number, wanted: number): Health {
  return wanted === 0 ? "done" : ready >= wanted ? "ok" : "pending";
}

const withStatusColumn: ReadonlySet<string> = new Set([
  "pods",
  "nodes",
  "namespaces",
  "persistentvolumes",
  "persistentvolumeclaims",
  "jobs.batch",
]);

/** `cell` returns the text of a column, or an empty string. */
export function healthOfRow(resource: string, cell: (column: string) => string): Health {
  const [, ready, wanted] = /^(\d+)\/(\d+)$/.exec(cell("Ready")) ?? [];
  if (withStatusColumn.has(resource)) {
    const health = healthOfStatus(cell("Status"));
    return health === "ok" && ready !== wanted ? "pending" : health;
  }
  if (ready !== undefined)
    return healthOfCounts(Math.min(Number(ready), Number(cell("Up-to-date") || ready)), Number(wanted));
  if (cell("Desired") !== "" && cell("Ready") !== "")
    return healthOfCounts(Number(cell("Ready")), Number(cell("Desired")));
  const condition = cell("Ready") || cell("Available");
  return condition === "True" ? "ok" : condition.startsWith("False") ? "failed" : "none";
}

export function stateOf(resource: string, object: JsonObject): State {
  const named = (label: string): State => ({ health: healthOfStatus(label), label });
  const isTrue = (type: string): boolean => textAt(conditionOf(object, type), "status") === "True";
  const count = (...path: readonly string[]): number => Number(textAt(object, ...path));
  if (isTerminating(object)) return named("Terminating");
  switch (resource) {
    case "pods": {
      const state = named(podStatus(object));
      return state.health === "ok" && !isTrue("Ready") ? { health: "pending", label: "Not ready" } : state;
    }
    case "nodes": {
      const isCordoned = fieldAt(object, "spec", "unschedulable") === true;
      return isTrue("Ready") && isCordoned
        ? { health: "pending", label: "Cordoned" }
        : named(isTrue("Ready") ? "Ready" : "NotReady");
    }
    case "jobs.batch":
      return named(["Failed", "Complete", "Suspended"].find(isTrue) ?? "Running");
    case "daemonsets.apps":
      return counted(count("status", "numberReady"), count("status", "desiredNumberScheduled"));
    case "deployments.apps": {
      const state = counted(count("status", "readyReplicas"), count("spec", "replicas"));
      const isRollingOut = count("status", "updatedReplicas") < count("status", "replicas");
      return isRollingOut ? { health: "pending", label: `Rolling out, ${state.label}` } : state;
    }
    case "replicasets.apps":
    case "statefulsets.apps":
    case "replicationcontrollers":
      return counted(count("status", "readyReplicas"), count("spec", "replicas"));
    default:
      if (withStatusColumn.has(resource)) return named(textAt(object, "status", "phase"));
      if (conditionOf(object, "Ready") === undefined) return { health: "none", label: "" };
      return named(isTrue("Ready") ? "Ready" : "Not ready");
  }
}

function counted(ready: number, wanted: number): State {
  return { health: healthOfCounts(ready, wanted), label: wanted === 0 ? "Scaled to 0" : `${ready} of ${wanted} ready` };
}

/** The reason of the first container that does not run, or else the pod's own. */
function podStatus(pod: JsonObject): string {
  const containers = ["initContainerStatuses", "containerStatuses"].flatMap((list) => listAt(pod, "status", list));
  const reason = containers
    .map((one) => textAt(one, "state", "waiting", "reason") || textAt(one, "state", "terminated", "reason"))
    .find((one) => one !== "" && one !== "Completed");
  return textAt(pod, "status", "reason") || reason || textAt(pod, "status", "phase") || "Pending";
}
