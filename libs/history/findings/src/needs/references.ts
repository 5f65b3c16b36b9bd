// A pod needs the objects and keys that it names.
import { objectAt } from "@keelson/api";
import { displayName, type Found, isResource, refKey } from "../cluster/object-ref.ts";
import { type Need, satisfies } from "../cluster/references.ts";
import { templateField } from "../cluster/workloads.ts";
import type { Severity } from "../finding.ts";
import { type Context, ifMissing, type Problem, problemsAt } from "../rule.ts";
import { listed } from "../text.ts";
import { fullQuotas } from "./quota.ts";
import { makerProblems } from "./related.ts";

/** The needs of a pod or workload that are not met: missing objects and keys, and claims that are stuck. */
export function unmetNeeds(
  context: Context,
  user: Found,
  { needs, severity }: { readonly needs: readonly Need[]; readonly severity?: Severity },
): readonly Problem[] {
  const { cluster } = context;
  const distinct = new Map(needs.map((need) => [`${refKey(need.ref)} ${need.key}`, need]));
  return [...distinct.values()].flatMap(({ ref, key, path }): readonly Problem[] => {
    const found = cluster.get(ref);
    const field = () => templateField(cluster.workloadOf(user), path, key || ref.name);
    if (found === undefined) {
      if (key !== "" || !cluster.isMissing(ref)) return [];
      const causes = ref.namespace === "" ? [] : fullQuotas(context, ref.namespace, ref.resource);
      return ifMissing(context, ref, {
        severity,
        field: field(),
        causes: [...causes.map((cause) => ({ ...cause, severity })), ...makerProblems(context, ref)],
      });
    }
    if (isResource(ref, "persistentvolumeclaims")) return problemsAt(context, ref);
    if (satisfies(found.object, key) || cluster.isPartial(ref)) return [];
    const keys = Object.keys({ ...objectAt(found.object, "data"), ...objectAt(found.object, "binaryData") });
    const text = `${displayName(ref)} has ${keys.length === 0 ? "no keys" : `the keys ${listed(keys, 8)}`}`;
    const parts = { part: key, severity, field: field(), facts: { key } };
    return [
      { ref, reason: "KeyNotFound", summary: `has no key ${key}`, evidence: [{ source: "spec", ref, text }], ...parts },
    ];
  });
}
