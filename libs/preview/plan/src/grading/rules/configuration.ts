// Grades Namespaces, ServiceAccounts, ConfigMaps and Secrets. The model finds the pods that cannot start without one. These rules
// prove that nobody needs it, which includes the programs that read it through the API.
import { type JsonObject, resourceId, stringAt } from "@keelson/api";
import { referencesOf } from "@keelson/findings";
import type { ObjectRef } from "../../report.ts";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { allows, hasCustomResources, isSystemNamespace, isUsed, rightsOf, userOf, useText } from "../users.ts";

const kinds = ["ConfigMap", "Secret"];

/** Returns who may read a ConfigMap or Secret without naming it. */
function otherReader(moment: Moment, ref: ObjectRef): string | undefined {
  const { namespace, name, resource } = ref;
  const request = { verbs: ["get", "watch"], group: "", resource, name };
  if (moment.pods(namespace).some((pod) => allows(rightsOf(moment, pod, namespace), request)))
    return "a pod in its namespace";
  if (hasCustomResources(moment, namespace)) return "the operator of a custom resource in its namespace";
  return isSystemNamespace(namespace) ? "a component of the cluster" : undefined;
}

/** What only pods have used belongs to them, and may go when they no longer do. */
function isUnneeded({ ref, object }: Difference<"deleted">, { before, after }: Context): boolean {
  if (userOf(after, ref) !== undefined) return false;
  const isToken = object.metadata.annotations?.["kubernetes.io/service-account.name"] !== undefined;
  if (isToken && after.get("namespaces", "", ref.namespace) !== undefined) return false;
  return otherReader(after, ref) === undefined || isUsed(before, ref);
}

/** A pod that names its keys one by one does not see a new one. */
function isUnreadKey({ ref, path, from }: Difference<"field">, { after }: Context): boolean {
  if (after.usersOf(ref).length > after.podUsersOf(ref).length) return false;
  if (!isUsed(after, ref)) return otherReader(after, ref) === undefined;
  const references = after
    .podsAndTemplates(ref.namespace)
    .flatMap((pod) => referencesOf(pod as JsonObject))
    .filter((one) => one.ref.name === ref.name && one.ref.resource === ref.resource);
  const isUnnamed =
    references.length > 0 && references.every(({ keys }) => keys.length > 0 && keys.every((key) => key !== path[1]));
  return isUnnamed && (from === undefined || otherReader(after, ref) === undefined);
}

/** The rules about what pods are configured with. */
export const configurationRules: readonly Rule[] = [
  {
    name: "inert-object-created",
    grade: "harmless",
    isProof: true,
    type: "created",
    kinds: ["Namespace", "ServiceAccount", "PodTemplate", "Lease"],
    // The holder of a Lease blocks the other candidates.
    claim: ({ object }) => stringAt(object, "spec", "holderIdentity") === "" && "is created",
  },
  {
    name: "namespace-deleted",
    grade: "harmless",
    assumption: assumptions.noHiddenUser,
    type: "deleted",
    kinds: ["Namespace"],
    claim: ({ ref }, { before }) => {
      // Reading every resource makes the proof fail if one of them could not be listed.
      const count = before
        .types()
        .reduce((sum, type) => sum + (type.namespaced ? before.list(resourceId(type), ref.name).length : 0), 0);
      return !isSystemNamespace(ref.name) && `is deleted with its ${count} objects`;
    },
  },
  {
    name: "unused-account-deleted",
    grade: "harmless",
    assumption: assumptions.noHiddenUser,
    type: "deleted",
    kinds: ["ServiceAccount"],
    claim: ({ ref }, { before, after }) => {
      // An account with rights and without pods is used from outside, as by a pipeline.
      const pod = { metadata: { namespace: ref.namespace }, spec: { containers: [], serviceAccountName: ref.name } };
      const isForOutside = () => !isUsed(before, ref) && rightsOf(after, pod, ref.namespace).length > 0;
      return (
        (ref.name === "default" ? !isUsed(after, ref) : userOf(after, ref) === undefined) &&
        !isForOutside() &&
        "is deleted, and no pod uses it"
      );
    },
  },
  {
    name: "configuration-created",
    grade: "harmless",
    assumption: assumptions.noDiscovery,
    type: "created",
    kinds,
    claim: ({ ref }, { before, after }) => {
      const isOptional = before
        .pods(ref.namespace)
        .flatMap((pod) => referencesOf(pod as JsonObject))
        .some((one) => one.isOptional && one.ref.name === ref.name && one.ref.resource === ref.resource);
      return !isOptional && (!isSystemNamespace(ref.namespace) || isUsed(after, ref)) && "is created";
    },
  },
  {
    name: "unused-configuration-deleted",
    grade: "harmless",
    assumption: assumptions.noHiddenUser,
    type: "deleted",
    kinds,
    claim: (one, context) => isUnneeded(one, context) && "is deleted, and no pod uses it",
  },
  {
    name: "still-named",
    grade: "unknown",
    type: "deleted",
    kinds: [
      ...kinds,
      "Service",
      "ServiceAccount",
      "PersistentVolumeClaim",
      "StorageClass",
      "IngressClass",
      "PriorityClass",
      "RuntimeClass",
    ],
    claim: ({ ref }, { after }) => {
      const use = userOf(after, ref);
      return use !== undefined && `is deleted, and ${useText(use)}`;
    },
  },
  {
    name: "configuration-may-be-missed",
    grade: "unknown",
    type: "deleted",
    kinds,
    claim: ({ ref }, { after }) => `is deleted, and ${otherReader(after, ref) ?? "a client"} may need it`,
  },
  {
    name: "unused-key-changed",
    grade: "harmless",
    assumption: assumptions.noHiddenUser,
    type: "field",
    kinds,
    pattern: /^(?:data|binaryData)\b/,
    claim: (one, context) => isUnreadKey(one, context) && "changes keys that no pod reads",
  },
  {
    name: "configuration-changed",
    grade: "unknown",
    type: "field",
    kinds,
    pattern: /^(?:data|binaryData)\b/,
    claim: ({ ref }, { after }) =>
      isUsed(after, ref)
        ? "changes what pods read, and no program runs in a simulation"
        : `changes, and ${otherReader(after, ref) ?? "a client"} may read it through the API`,
  },
];
