// RBAC's decision for all revisions at once. RBAC only ever adds permissions, so a request was allowed exactly while
// some binding named the user, and the role that it referred to had a rule for the request.
import { selectorMatches } from "@keelson/api";
import { RevisionSet } from "@keelson/history";
import { type Attributes, bindsUser, type PolicyRule, type RoleRef, ruleAllows, type UserInfo } from "@keelson/rest";
import type { RbacVersion, RbacVersions } from "./rbac-versions.ts";

/** Rules that a role had, by itself or through aggregation, and when. */
type RolePart = { readonly rules: readonly PolicyRule[]; readonly during: RevisionSet };

/** One role, and when the user was bound to it. */
type Grant = { readonly bound: RevisionSet; readonly parts: readonly RolePart[] };

type Grants = { readonly grants: readonly Grant[]; readonly resourceNames: ReadonlySet<string> };

/** Of one user, whose groups are taken to have always been those of today. */
export class RbacPeriods {
  readonly #versions: RbacVersions;
  readonly #user: UserInfo;
  readonly #grants = new Map<string, Grants>();
  readonly #roles = new Map<string, ReadonlyMap<string | undefined, readonly RbacVersion[]>>();
  readonly #clusterRoleParts = new Map<string, readonly RolePart[]>();

  constructor(versions: RbacVersions, user: UserInfo) {
    this.#versions = versions;
    this.#user = user;
  }

  /** When the RoleBindings of a namespace, or with an empty one the ClusterRoleBindings, allowed any of these requests. */
  allowedBy(namespace: string, requests: readonly Attributes[]): RevisionSet {
    const allows = ({ rules }: RolePart): boolean =>
      rules.some((rule) => requests.some((request) => ruleAllows(rule, request)));
    const byGrant = this.#grantsIn(namespace).grants.flatMap(({ bound, parts }) => {
      const allowing = parts.filter(allows);
      return allowing.length === 0 ? [] : bound.intersect(RevisionSet.union(allowing.map(({ during }) => during)));
    });
    return RevisionSet.union(byGrant);
  }

  /** Whether a rule of those bindings has this name. All other names get the same decision. */
  mentions(namespace: string, name: string): boolean {
    return this.#grantsIn(namespace).resourceNames.has(name);
  }

  #grantsIn(namespace: string): Grants {
    const known = this.#grants.get(namespace);
    if (known !== undefined) return known;
    const byRole = new Map<string, { readonly roleRef: RoleRef; readonly periods: RbacVersion[] }>();
    for (const version of this.#versions(namespace === "" ? "clusterrolebindings" : "rolebindings", namespace)) {
      if (version.binding === undefined || !bindsUser(version.binding, this.#user)) continue;
      const { roleRef } = version.binding;
      const id = `${roleRef.kind}/${roleRef.name}`;
      if (!byRole.has(id)) byRole.set(id, { roleRef, periods: [] });
      byRole.get(id)?.periods.push(version);
    }
    const grants = Array.from(byRole.values(), ({ roleRef, periods }) => ({
      bound: RevisionSet.of(periods),
      parts: this.#partsOf(roleRef, namespace),
    }));
    const rules = grants.flatMap(({ parts }) => parts.flatMap((part) => part.rules));
    const found = { grants, resourceNames: new Set(rules.flatMap(({ resourceNames = [] }) => resourceNames)) };
    this.#grants.set(namespace, found);
    return found;
  }

  #partsOf({ kind, name }: RoleRef, namespace: string): readonly RolePart[] {
    if (kind === "ClusterRole") {
      const parts = this.#clusterRoleParts.get(name) ?? this.#aggregate(name);
      this.#clusterRoleParts.set(name, parts);
      return parts;
    }
    const versions = namespace === "" ? [] : (this.#rolesIn(namespace).get(name) ?? []);
    return versions.map((version) => ({ rules: version.role?.rules ?? [], during: RevisionSet.of([version]) }));
  }

  /**
   * Finds when each version of a ClusterRole was a part of this one. Roles may select each other in a circle, so a version
   * is visited again only if it was reached at further revisions, which ends because there are finitely many.
   */
  #aggregate(name: string): readonly RolePart[] {
    const own = this.#rolesIn("").get(name) ?? [];
    const reached = new Map(own.map((version) => [version, RevisionSet.of([version])]));
    const unvisited = new Set(own);
    for (const version of unvisited) {
      unvisited.delete(version);
      const selectors = version.role?.selectors ?? [];
      if (selectors.length === 0) continue;
      const during = reached.get(version) ?? RevisionSet.none;
      for (const other of this.#versions("clusterroles", "")) {
        const overlaps = other.from < version.until && version.from < other.until;
        if (!overlaps || !selectors.some((selector) => selectorMatches(selector, other.role?.labels))) continue;
        const known = reached.get(other) ?? RevisionSet.none;
        const shared = during.intersect(RevisionSet.of([other]));
        if (shared.periods.every((period) => known.covers(period))) continue;
        reached.set(other, RevisionSet.union([known, shared]));
        unvisited.add(other);
      }
    }
    return Array.from(reached, ([{ role }, during]) => ({ rules: role?.rules ?? [], during }));
  }

  /** The versions of the Roles of a namespace, or of the ClusterRoles, by name. */
  #rolesIn(namespace: string): ReadonlyMap<string | undefined, readonly RbacVersion[]> {
    const roles =
      this.#roles.get(namespace) ??
      Map.groupBy(this.#versions(namespace === "" ? "clusterroles" : "roles", namespace), ({ role }) => role?.name);
    this.#roles.set(namespace, roles);
    return roles;
  }
}
