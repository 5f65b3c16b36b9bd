// Formats the permissions that a user tries to grant without holding them, for the privilege escalation error: one line
// per resource, in upstream's rule notation.
import { uncovered, type PolicyRule } from "./rules.ts";

/** Maximum number of permissions listed in the error. */
const namedMax = 100;

/** One line per rule, in order; empty when everything is held. */
export function missingPermissions(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): readonly string[] {
  const verbs = new Map<string, { readonly rule: PolicyRule; readonly verbs: Set<string> }>();
  let named = 0;
  for (const single of uncovered(held, wanted)) {
    if (++named > namedMax) break;
    const { verbs: own, ...target } = single;
    // URLs are named one by one, verbs of one resource together.
    const key = JSON.stringify(target.nonResourceURLs === undefined ? target : single);
    const known = verbs.get(key) ?? { rule: single, verbs: new Set() };
    verbs.set(key, known);
    for (const verb of own) known.verbs.add(verb);
  }
  return [...verbs.values()].map((each) => ruleText({ ...each.rule, verbs: [...each.verbs] })).sort();
}

/** `{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}` */
function ruleText({ apiGroups, resources, nonResourceURLs, resourceNames, verbs }: PolicyRule): string {
  const parts = {
    APIGroups: apiGroups,
    Resources: resources,
    NonResourceURLs: nonResourceURLs,
    ResourceNames: resourceNames,
    Verbs: verbs,
  };
  const texts = Object.entries(parts).flatMap(([name, values = []]) =>
    values.length === 0 ? [] : [`${name}:[${values.map((value) => JSON.stringify(value)).join(" ")}]`],
  );
  return `{${texts.join(", ")}}`;
}
