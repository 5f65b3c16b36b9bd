// Grades changes of labels and annotations. Both can be settings of a controller, so few are known to be harmless.
import { isJsonObject, isList, type JsonValue, type KubeObject, objectAt, objectsAt, textAt } from "@keelson/api";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";

/** By convention, these keys describe an object or start a rollout, and configure nothing. */
const descriptive = new RegExp(
  `^(?:${[
    String.raw`app\.kubernetes\.io/(?:version|managed-by|part-of|created-by)`,
    String.raw`(?:helm\.sh/)?chart|meta\.helm\.sh/.*`,
    String.raw`kubernetes\.io/(?:change-cause|description)`,
    String.raw`kubectl\.kubernetes\.io/(?:restartedAt|default-container)`,
    String.raw`deployment\.kubernetes\.io/revision|deprecated\.daemonset\.template\.generation`,
    String.raw`controller-gen\.kubebuilder\.io/version`,
    String.raw`argocd\.argoproj\.io/tracking-id|kustomize\.toolkit\.fluxcd\.io/name(?:space)?`,
    "checksum/.*",
  ].join("|")})$`,
);

/** The resources, besides workloads, that select other objects by their labels. */
const selecting = [
  "services",
  "networkpolicies.networking.k8s.io",
  "poddisruptionbudgets.policy",
  "persistentvolumeclaims",
  "mutatingwebhookconfigurations.admissionregistration.k8s.io",
  "validatingwebhookconfigurations.admissionregistration.k8s.io",
  "validatingadmissionpolicies.admissionregistration.k8s.io",
  "validatingadmissionpolicybindings.admissionregistration.k8s.io",
];

/** Returns whether a selector or topology key anywhere within the value has the label's key. */
function selectsBy(value: JsonValue | undefined, key: string): boolean {
  if (isList(value)) return value.some((item) => selectsBy(item, key));
  if (!isJsonObject(value)) return false;
  if (value["topologyKey"] === key || objectsAt(value, "matchExpressions").some((one) => one["key"] === key))
    return true;
  if (["selector", "nodeSelector", "matchLabels"].some((field) => Object.hasOwn(objectAt(value, field), key)))
    return true;
  return Object.values(value).some((inner) => selectsBy(inner, key));
}

/** Pods are selected within their namespace, and by objects outside of any. The policies of other namespaces can select them too. */
function isSelectedBy(moment: Moment, namespace: string, key: string): boolean {
  return moment.once(`selected by ${namespace} ${key}`, () => {
    const objects: readonly KubeObject[] = [
      ...selecting.flatMap((resource) =>
        moment.list(resource, resource.startsWith("networkpolicies") ? "" : namespace),
      ),
      ...moment.pods(namespace),
    ];
    return objects.some((one) => selectsBy(one as JsonValue, key));
  });
}

/** A key without a prefix is private to the user, says Kubernetes. The selectors of custom resources are not seen, though. */
function isInertLabel({ ref, path, pattern, from }: Difference<"field">, { after }: Context): boolean {
  const key = textAt(path.at(-1) as string);
  if (!descriptive.test(key) && (key.includes("/") || from !== undefined)) return false;
  const isSelectable = pattern.startsWith("pod.") || ["Namespace", "Node", "PersistentVolume"].includes(ref.kind);
  return !isSelectable || !isSelectedBy(after, ref.namespace, key);
}

/** The rules about labels and annotations, of objects and of pod templates. */
export const metadataRules: readonly Rule[] = [
  {
    name: "label-changed",
    grade: "harmless",
    assumption: assumptions.inertMetadata,
    type: "field",
    pattern: /^(?:pod\.|spec\.jobTemplate\.)?metadata\.labels\./,
    claim: (one, context) => isInertLabel(one, context) && "has other labels, which nothing selects",
  },
  {
    name: "annotation-changed",
    grade: "harmless",
    assumption: assumptions.inertMetadata,
    type: "field",
    pattern: /^(?:pod\.|spec\.jobTemplate\.)?metadata\.annotations\./,
    claim: ({ path }) => {
      const key = textAt(path.at(-1) as string);
      return (descriptive.test(key) || !key.includes("/")) && "has other annotations, which configure nothing";
    },
  },
  {
    name: "annotation-may-configure",
    grade: "unknown",
    type: "field",
    pattern: /^(?:pod\.)?metadata\.annotations\./,
    claim: () => "changes an annotation that may configure a controller",
  },
  {
    name: "label-may-be-selected",
    grade: "unknown",
    type: "field",
    pattern: /^(?:pod\.)?metadata\.labels\./,
    claim: () => "changes a label that a selector or a controller may depend on",
  },
];
