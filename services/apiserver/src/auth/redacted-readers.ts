// The users whose lists of pods show only what the pod network needs.
import { nodeNetworkUsers } from "@keelson/api";
import type { UserInfo } from "@keelson/rest";
import { nodeNameOf } from "./node-authorizer.ts";

export function isPodNetwork({ name, groups }: UserInfo): boolean {
  return name === "system:pod-network" || groups.includes(nodeNetworkUsers["pod-network"].group);
}

/** Whether this user's list of pods, of all nodes or with `nodeName` of one, can lack fields. */
export function listsRedactedPods(user: UserInfo, nodeName: string): boolean {
  const node = nodeNameOf(user);
  return isPodNetwork(user) || (node !== undefined && node !== nodeName);
}
