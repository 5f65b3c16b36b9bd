// What the name of a program says about the author of a change. Pure.
import { type JsonObject, textAt } from "@keelson/api";
import type { WriteCause } from "@keelson/etcd-client";

export const unknownAuthor = "(unknown)";
export const controllerManager = "system:kube-controller-manager";
export const scheduler = "system:kube-scheduler";
export const apiServer = "system:apiserver";

/** By field manager, or by the first word of the user agent. */
const componentUsers: ReadonlyMap<string, string> = new Map([
  ["kube-controller-manager", controllerManager],
  ["keelson-controller-manager", controllerManager],
  ["clusterrole-aggregation-controller", controllerManager],
  ["kube-scheduler", scheduler],
  ["keelson-scheduler", scheduler],
  ["kube-apiserver", apiServer],
  ["keelson-apiserver", apiServer],
  ["api-priority-and-fairness-config-consumer-v1", apiServer],
  ["kubelet", "system:node"],
  ["keelson-kubelet", "system:node"],
  ["kube-proxy", "system:kube-proxy"],
  ["cloud-controller-manager", "system:cloud-controller-manager"],
  // All components of these distributions are one program.
  ["k3s", "system:k3s"],
  ["kubelite", "system:kubelite"],
]);

export function isComponentProgram(name: string): boolean {
  return componentUsers.has(name);
}

/** As in its user agent: `kubectl` for the manager `kubectl-set`. */
export function programOf(manager: string): string {
  return /^kubectl(?:-|$)/.test(manager) ? "kubectl" : manager === "helm" ? "Helm" : manager;
}

export function authorOfManager(manager: string, object: JsonObject): WriteCause {
  const user = componentUsers.get(manager);
  if (user === undefined) return { authorFrom: "managedFields", actor: manager, agent: programOf(manager) };
  const node = object["kind"] === "Node" ? textAt(object, "metadata", "name") : textAt(object, "spec", "nodeName");
  const actor = user === "system:node" && node !== "" ? `${user}:${node}` : user;
  return { authorFrom: "managedFields", actor, isByComponent: true };
}
