// A right within a namespace belongs to that namespace's UID. It does not reach the objects, logs or usage of an earlier
// namespace of the same name, for which the right must hold in all namespaces.
import { parseTime } from "@keelson/api";
import type { Attributes } from "@keelson/rest";
import { attributesOf, type RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { Authorizer } from "./authorizer.ts";

export type NamespaceScopeParts = { readonly authorizer: Authorizer; readonly objects: ObjectStore };

export type CurrentNamespace = { readonly uid: string; readonly createdMs: number };

/** Undefined if there is no namespace of this name. */
export function currentNamespace(objects: ObjectStore, name: string): CurrentNamespace | undefined {
  const metadata = objects.cached(namespaceKey(name))?.object.metadata;
  return metadata && { uid: metadata.uid ?? "", createdMs: parseTime(metadata.creationTimestamp ?? "") ?? 0 };
}

export function namespaceKey(name: string): string {
  return `/registry/namespaces/${name}`;
}

export async function holdsInAllNamespaces(authorizer: Authorizer, attributes: Attributes): Promise<boolean> {
  return (await authorizer.ask({ ...attributes, namespace: "" })).allowed;
}

/** Whether a list or watch at this revision would reach an earlier namespace, which its caller may not read. */
export async function isOfEarlierNamespace(
  { authorizer, objects }: NamespaceScopeParts,
  { info, user }: RequestContext,
  revision: number,
): Promise<boolean> {
  const created = info.underNamespace ? objects.inCache(namespaceKey(info.namespace))?.createRevision : undefined;
  if (created === undefined || revision >= created) return false;
  return !(await holdsInAllNamespaces(authorizer, attributesOf(info, user)));
}
