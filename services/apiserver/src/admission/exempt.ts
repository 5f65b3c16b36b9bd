// Admission configuration objects are never sent to the webhooks of the API, nor policies to its policies, so that a broken
// one can always be fixed. Those from files (manifests.ts) see them.
import type { Kind } from "@keelson/api";

const exempt: ReadonlySet<string> = new Set([
  "mutatingadmissionpolicies",
  "mutatingadmissionpolicybindings",
  "mutatingwebhookconfigurations",
  "validatingadmissionpolicies",
  "validatingadmissionpolicybindings",
  "validatingwebhookconfigurations",
]);

export function isExempt({ group, resource }: Kind): boolean {
  return group === "admissionregistration.k8s.io" && exempt.has(resource);
}

/** Policies do apply to webhook configurations. */
export function isExemptFromPolicies(kind: Kind): boolean {
  return isExempt(kind) && !kind.resource.endsWith("webhookconfigurations");
}
