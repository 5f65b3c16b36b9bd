// Roles and bindings, each with the revisions at which it was current. The watch cache has the present ones, and
// rbac-history.ts the earlier ones too.
import { type KubeObject, type Labels, type Selector, stringAt } from "@keelson/api";
import { prefixRange } from "@keelson/etcd-client";
import type { Period } from "@keelson/history";
import type { Binding, PolicyRule } from "@keelson/rest";
import { aggregationSelectorsOf, bindingOf, type rbacResources, rulesIn } from "../auth/authorizer.ts";
import type { CachedObject } from "../cache/cached-object.ts";
import type { WatchCache } from "../cache/watch-cache.ts";

/** A role with `selectors` is aggregated, and has no rules of its own. */
export type Role = {
  readonly name: string;
  readonly labels: Labels;
  readonly selectors: readonly Selector[];
  readonly rules: readonly PolicyRule[];
};

/** It has a role or a binding, as its resource says. */
export type RbacVersion = Period & { readonly role?: Role; readonly binding?: Binding };

export const rbacGroup = "rbac.authorization.k8s.io";

/** The namespace is empty for a cluster-scoped resource. */
export type RbacVersions = (resource: (typeof rbacResources)[number], namespace: string) => Iterable<RbacVersion>;

/** A version whose contents are lost has no rules and no subjects, and so grants nothing. */
export function rbacVersionOf(resource: string, object: KubeObject, from: number): RbacVersion {
  if (resource.endsWith("bindings")) return { from, until: Infinity, binding: bindingOf(object) };
  const selectors = resource === "clusterroles" ? aggregationSelectorsOf(object) : [];
  const role = {
    name: stringAt(object, "metadata", "name"),
    labels: object.metadata.labels ?? {},
    selectors,
    rules: selectors.length === 0 ? rulesIn(object) : [],
  };
  return { from, until: Infinity, role };
}

const parsed = new WeakMap<CachedObject, RbacVersion>();

/** Each role and binding of today, from its last change on. That needs no history, and so no read of the store. */
export function presentRbacVersions(cache: WatchCache): RbacVersions {
  return function* (resource, namespace) {
    const { from, end } = prefixRange(`/registry/${resource}/${namespace === "" ? "" : `${namespace}/`}`);
    for (const [, cached] of cache.collection(resource).objects.range(from, end)) {
      if (!parsed.has(cached)) parsed.set(cached, rbacVersionOf(resource, cached.transient, cached.revision));
      yield parsed.get(cached) as RbacVersion;
    }
  };
}
