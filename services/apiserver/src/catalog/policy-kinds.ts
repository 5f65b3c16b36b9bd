// The pre-v1 versions of MutatingAdmissionPolicy, which earlier releases served. Their objects are accepted without v1
// validation.
import type { Kind } from "@keelson/api";

const verbs = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"] as const;

export const policyKinds: readonly Kind[] = ["v1alpha1", "v1beta1"].flatMap((version) =>
  [
    { kind: "MutatingAdmissionPolicy", resource: "mutatingadmissionpolicies" },
    { kind: "MutatingAdmissionPolicyBinding", resource: "mutatingadmissionpolicybindings" },
  ].map(({ kind, resource }) => ({
    group: "admissionregistration.k8s.io",
    version,
    resource,
    kind,
    listKind: `${kind}List`,
    singular: kind.toLowerCase(),
    shortNames: [],
    categories: ["api-extensions"],
    namespaced: false,
    verbs,
    subresources: [],
    definition: undefined,
    keyPrefix: `/registry/${resource}`,
  })),
);
