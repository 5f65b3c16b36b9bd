// Recomputes a namespace's usage of a quota's resources from the existing objects.
import { type Kind, type KubeObject, type ResourceQuota, zeroQuantity } from "@keelson/api";
import { addAmounts, type Amounts, amountsOf, nothing } from "./amounts.ts";
import { podsOfExtendedClaims, usageBeyondPod } from "./quota-extended-claims.ts";
import { isInScopes } from "./quota-scopes.ts";
import { countName, isResourceClaim, usageOf } from "./quota-usage.ts";

/** Kinds with usage beyond an object count. */
const detailed: ReadonlySet<string> = new Set(["persistentvolumeclaims", "pods", "services"]);
const bare: ReadonlySet<string> = new Set(["configmaps", "replicationcontrollers", "resourcequotas", "secrets"]);

/** `objectsOf` lists the objects of a kind in the quota's namespace. */
export function quotaTotal(
  quota: ResourceQuota,
  kinds: readonly Kind[],
  objectsOf: (kind: Kind) => readonly KubeObject[],
  nowMs: number,
  deviceClasses: readonly KubeObject[] = [],
): Amounts {
  const hard = amountsOf(quota.spec?.hard);
  const seen = new Set<string>();
  const listPods = (): readonly KubeObject[] =>
    kinds.filter(({ group, resource }) => group === "" && resource === "pods").flatMap(objectsOf);
  let total = nothing;
  for (const kind of kinds) {
    if (!kind.namespaced || kind.keyPrefix === "" || seen.has(kind.keyPrefix) || !isBounded(kind, hard)) continue;
    // Other versions of a kind are the same objects.
    seen.add(kind.keyPrefix);
    const objects = objectsOf(kind);
    const pods = isResourceClaim(kind) ? podsOfExtendedClaims(objects, listPods) : undefined;
    for (const object of objects) {
      if (!isInScopes(quota, kind, object)) continue;
      total = addAmounts(total, usageBeyondPod(usageOf(kind, object, nowMs, deviceClasses), pods?.get(object), nowMs));
    }
  }
  return new Map([...hard.keys()].map((name) => [name, total.get(name) ?? zeroQuantity]));
}

function isBounded(kind: Kind, hard: Amounts): boolean {
  if (hard.has(countName(kind))) return true;
  if (isResourceClaim(kind)) return true;
  return kind.group === "" && (detailed.has(kind.resource) || (bare.has(kind.resource) && hard.has(kind.resource)));
}
