// What a user's name and extra say about the service account behind it.
import type { UserInfo } from "@keelson/rest";

/** Undefined unless the user name is that of a service account. */
export function serviceAccountOf(userName: string): { readonly namespace: string; readonly name: string } | undefined {
  const [, namespace, name] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(userName) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}

/** The node that a service account's token is bound to, directly or through its pod. */
export function associatedNodeOf({ name, extra }: UserInfo): string | undefined {
  const nodes = extra["authentication.kubernetes.io/node-name"];
  return serviceAccountOf(name) !== undefined && nodes?.length === 1 ? nodes[0] : undefined;
}
