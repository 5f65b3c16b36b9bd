// Defines the kind PodPreset when its admission plugin is enabled.
import { ensure, type SystemWriteParts } from "../storage/system-writes.ts";

const name = "podpresets.settings.k8s.io";
const text = { type: "string" };

/** The plugin checks the other fields against the Pod schema. */
function listOf(...required: readonly string[]): object {
  const properties = Object.fromEntries(required.map((field) => [field, text]));
  const named = required.length === 0 ? {} : { required, properties };
  return { type: "array", items: { type: "object", ...named, "x-kubernetes-preserve-unknown-fields": true } };
}

const requirement = {
  type: "object",
  required: ["key", "operator"],
  properties: {
    key: text,
    operator: { ...text, enum: ["In", "NotIn", "Exists", "DoesNotExist"] },
    values: { type: "array", items: text },
  },
};

const spec = {
  type: "object",
  required: ["selector"],
  properties: {
    selector: {
      type: "object",
      properties: {
        matchLabels: { type: "object", additionalProperties: text },
        matchExpressions: { type: "array", items: requirement },
      },
    },
    env: listOf("name"),
    envFrom: listOf(),
    volumes: listOf("name"),
    volumeMounts: listOf("name", "mountPath"),
  },
};

/** The name becomes part of an annotation's key, after `podpreset-`. */
const metadata = { type: "object", properties: { name: { ...text, maxLength: 53 } } };

export function ensurePodPresetDefinition(parts: SystemWriteParts): Promise<void> {
  const schema = { openAPIV3Schema: { type: "object", required: ["spec"], properties: { metadata, spec } } };
  return ensure(parts, `/registry/apiextensions.k8s.io/customresourcedefinitions/${name}`, {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name, generation: 1, annotations: { "api-approved.kubernetes.io": "unapproved, removed in 1.20" } },
    spec: {
      group: "settings.k8s.io",
      scope: "Namespaced",
      names: { plural: "podpresets", singular: "podpreset", kind: "PodPreset", listKind: "PodPresetList" },
      versions: [{ name: "v1alpha1", served: true, storage: true, schema }],
      conversion: { strategy: "None" },
    },
    status: { acceptedNames: { plural: "", kind: "" }, storedVersions: ["v1alpha1"] },
  });
}
