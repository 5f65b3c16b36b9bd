// The policies that may see a request, each with its bindings: those from files first, then those of the API. A binding
// belongs only to a policy of its own source.
import { type Kind, type KubeObject, stringAt } from "@keelson/api";
import type { Lookup } from "../storage/lookup.ts";
import { isExemptFromPolicies } from "./exempt.ts";

type Source = Pick<Lookup, "all">;

export type PolicySources = { readonly lookup: Source; readonly manifests: Source };

type BoundPolicy = { readonly policy: KubeObject; readonly bindings: readonly KubeObject[] };

const resources = {
  mutating: { policies: "mutatingadmissionpolicies", bindings: "mutatingadmissionpolicybindings" },
  validating: { policies: "validatingadmissionpolicies", bindings: "validatingadmissionpolicybindings" },
} as const;

/** Leaves out policies without a binding. */
export function boundPolicies(
  { lookup, manifests }: PolicySources,
  phase: keyof typeof resources,
  kind: Kind,
): readonly BoundPolicy[] {
  const bound: BoundPolicy[] = [];
  for (const source of isExemptFromPolicies(kind) ? [manifests] : [manifests, lookup]) {
    const policies = source.all(resources[phase].policies);
    if (policies.length === 0) continue;
    const all = source.all(resources[phase].bindings);
    for (const policy of policies) {
      const bindings = all.filter((binding) => stringAt(binding, "spec", "policyName") === policy.metadata.name);
      if (bindings.length > 0) bound.push({ policy, bindings });
    }
  }
  return bound;
}
