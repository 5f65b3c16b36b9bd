// The strategy for CustomResourceDefinition: defaults, server-set fields, and deletion, which first removes all of its
// custom resources.
import { type CustomResourceDefinition, defineStrategy, type KubeObject } from "@keelson/api";
import { withConditions } from "./conditions.ts";
import { validateDefinition, validateDefinitionStatus, validateDefinitionUpdate } from "./validate.ts";
import { definitionWarnings } from "./warnings.ts";

/** Keeps a terminating CRD until all of its custom resources are deleted. */
export const cleanupFinalizer = "customresourcecleanup.apiextensions.k8s.io";

export const customResourceDefinitionStrategy = defineStrategy<CustomResourceDefinition>({
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.names.singular ||= spec.names.kind.toLowerCase();
    if (spec.names.kind !== "") spec.names.listKind ||= `${spec.names.kind}List`;
    spec.conversion ??= { strategy: "None" };
    const service = spec.conversion.webhook?.clientConfig?.service;
    if (service !== undefined) service.port ??= 443;
  },
  initialStatus: (definition) => ({
    acceptedNames: { plural: "", kind: "" },
    conditions: [],
    storedVersions: storageVersions(definition),
  }),
  onUpdate(draft, old) {
    const stored = old.status?.storedVersions ?? [];
    const added = storageVersions(draft).filter((name) => !stored.includes(name));
    if (added.length > 0 && draft.status !== undefined) draft.status.storedVersions = [...stored, ...added];
  },
  onDelete: startedCleanup,
  validateCreate: validateDefinition,
  validateUpdate: validateDefinitionUpdate,
  validateStatus: (definition, _old, problems) => validateDefinitionStatus(definition, problems),
  warnings: definitionWarnings,
});

/** Marks the CRD as terminating while its custom resources are deleted. */
function startedCleanup(definition: CustomResourceDefinition, now: string): KubeObject {
  if ((definition.metadata.deletionTimestamp ?? null) !== null) return definition as KubeObject;
  const { finalizers = [] } = definition.metadata;
  const message = "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon";
  const marked = withConditions(
    definition,
    [{ type: "Terminating", status: "True", reason: "InstanceDeletionPending", message }],
    now,
  );
  if (finalizers.includes(cleanupFinalizer)) return marked;
  return { ...marked, metadata: { ...marked.metadata, finalizers: [...finalizers, cleanupFinalizer] } };
}

function storageVersions({ spec }: Pick<CustomResourceDefinition, "spec">): string[] {
  return spec.versions
    .filter(({ storage }) => storage)
    .map(({ name }) => name)
    .slice(0, 1);
}

/** The definition once no object of its resource is left. */
export function finishedCleanup(definition: CustomResourceDefinition, now: string): KubeObject {
  const condition = {
    type: "Terminating",
    status: "False",
    reason: "InstanceDeletionCompleted",
    message: "removed all instances",
  } as const;
  const marked = withConditions(definition, [condition], now);
  const finalizers = (definition.metadata.finalizers ?? []).filter((name) => name !== cleanupFinalizer);
  return { ...marked, metadata: { ...marked.metadata, finalizers } };
}
