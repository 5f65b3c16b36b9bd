// Identifies an object without its API version, and names it as kubectl does. The history imports this file on its
// own, as `@keelson/findings/object-ref`, so that it does not load the rules.
import { builtinKinds, isStored, type JsonObject, type Kind } from "@keelson/api";

/** A resource by its group and its plural name. */
export type ResourceRef = { readonly group: string; readonly resource: string };

/** An object's identity. `namespace` is empty for a cluster-scoped object. */
export type ObjectRef = ResourceRef & { readonly namespace: string; readonly name: string };

/** An object with its identity. */
export type Found = { readonly ref: ObjectRef; readonly object: JsonObject };

const builtinByName = new Map(builtinKinds.all.filter(isStored).map((kind) => [resourceName(kind), kind]));

/** A resource's name is `deployments.apps`, or `pods` in the core group. */
export function resourceName({ group, resource }: ResourceRef): string {
  return group === "" ? resource : `${resource}.${group}`;
}

/** Whether the reference is to the resource with this name, such as `deployments.apps`. */
export function isResource(ref: ResourceRef, name: string): boolean {
  return resourceName(ref) === name;
}

/** Undefined for a custom resource. */
export function builtinKindOf(ref: ResourceRef): Kind | undefined {
  return builtinByName.get(resourceName(ref));
}

/** Whether the resource is not one of Kubernetes' own. */
export function isCustom(ref: ResourceRef): boolean {
  return builtinKindOf(ref) === undefined;
}

/** An object's name as kubectl accepts it: `deployment/web`, `widgets.example.com/blue`. */
export function displayName(ref: ObjectRef): string {
  return `${builtinKindOf(ref)?.singular ?? resourceName(ref)}/${ref.name}`;
}

/** The reference to an object of a resource such as `deployments.apps`. A cluster-scoped one drops the namespace. */
export function builtinRef(resource: string, namespace: string, name: string): ObjectRef {
  const [plural = "", ...group] = resource.split(".");
  const isNamespaced = builtinByName.get(resource)?.namespaced ?? true;
  return { group: group.join("."), resource: plural, namespace: isNamespaced ? namespace : "", name };
}

/** A text that is equal for equal references. */
export function refKey(ref: ObjectRef): string {
  return `${resourceName(ref)}/${ref.namespace}/${ref.name}`;
}
