// How much of a namespace a user may read. The history leaves out silently what is forbidden, so an empty answer of it
// proves nothing by itself.
import { ApiError } from "@keelson/control";
import type { User } from "./user.ts";

const commonKinds = ["pods", "deployments.apps", "statefulsets.apps", "services", "configmaps", "secrets"];

/** `none` means none of the common kinds. An empty namespace stands for all of them. */
export async function accessTo(user: User, namespace: string): Promise<"all" | "some" | "none"> {
  const mayList = (resource: string): Promise<boolean> => user.may("list", { resource, namespace, name: "" });
  // The source of these rights is not the cluster, or does not answer.
  if (user.source !== "cluster" || user.clusterProbe.outage !== undefined) return "some";
  if (await mayList("*.*")) return "all";
  return (await Promise.all(commonKinds.map(mayList))).includes(true) ? "some" : "none";
}

export function noAccess(namespace: string): ApiError {
  const where = namespace === "" ? "all namespaces: choose one of your own" : `the namespace ${namespace}`;
  return new ApiError({ code: 403, body: { message: `you have no access to ${where}` } });
}
