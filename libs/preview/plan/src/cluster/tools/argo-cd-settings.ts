// Accounts for the settings of an Argo CD Application and its objects. Each is followed by `argo-cd.ts`, cannot change what
// a sync writes, or is named here, which makes the plan not known. So is any that a later version adds.
import { type JsonObject, objectAt, objectsAt, stringsAt, textAt } from "@keelson/api";
import { type Application, isSet, otherFields, type Source } from "./application.ts";
import { annotationItems, annotationOf } from "./tool.ts";

/** The annotation with the sync options of one object. */
export const optionsAnnotation = "argocd.argoproj.io/sync-options";

const specFields = "source sources destination project syncPolicy ignoreDifferences info revisionHistoryLimit";
const policyFields = "automated syncOptions retry managedNamespaceMetadata";
const annotations = ["skip-reconcile", "client-side-apply-migration-manager"];
const accountedOption =
  /^(?:(?:Prune|Delete|ServerSideApply|Replace|Force|Validate|CreateNamespace|ClientSideApplyMigration|PruneLast|SkipDryRunOnMissingResource)=true|Delete=confirm|PrunePropagationPolicy=(?:fore|back)ground|\w+=false)$/;

/** What a sync does, as far as that decides whether a setting matters. */
export type SyncFacts = {
  /** The manifests, and the objects as the cluster has them. */
  readonly objects: readonly (object | undefined)[];
  readonly prunes: boolean;
  readonly adopts: boolean;
  readonly recreates: boolean;
  /** The destination's Namespace, if the Application has metadata for it and it can be read. */
  readonly namespace: JsonObject | undefined;
};

/** Returns the sources of an Application. */
export function sourcesOf(application: JsonObject | undefined): readonly JsonObject[] {
  const sources = objectsAt(application, "spec", "sources");
  return sources.length > 0 ? sources : [objectAt(application, "spec", "source")];
}

/** Returns the names of the settings that bear on this sync, and that the plan does not follow. */
export function unfollowedSettings({ object }: Application, facts: SyncFacts): readonly string[] {
  const policy = objectAt(object, "spec", "syncPolicy");
  const matters = new Map([
    ["Prune=confirm", facts.prunes],
    ["PrunePropagationPolicy=orphan", facts.prunes],
    ["FailOnSharedResource=true", facts.adopts],
    ["ApplyOutOfSyncOnly=true", facts.recreates],
    ["RespectIgnoreDifferences=true", isSet(objectAt(object, "spec")["ignoreDifferences"])],
  ]);
  const options = [
    ...stringsAt(policy, "syncOptions"),
    ...facts.objects.flatMap((one) => annotationItems(one, optionsAnnotation)),
  ];
  const changesNamespace = ["labels", "annotations"].some((field) =>
    Object.entries(objectAt(policy, "managedNamespaceMetadata", field)).some(
      ([key, value]) => textAt(facts.namespace, "metadata", field, key) !== value,
    ),
  );
  return [
    ...otherFields(objectAt(object, "spec"), specFields),
    ...otherFields(policy, policyFields),
    ...otherFields(objectAt(policy, "automated"), "prune selfHeal allowEmpty enabled"),
    ...options.filter((option) => matters.get(option) ?? !accountedOption.test(option)),
    ...(changesNamespace ? ["managedNamespaceMetadata"] : []),
    ...annotations.filter((name) => !["", "false"].includes(annotationOf(object, `argocd.argoproj.io/${name}`))),
  ];
}

/** Returns the options of the sources that Argo CD would apply to a folder which the plan has read without them. */
export function unappliedOptions(application: Application, folder: Source["folder"]): readonly string[] {
  const { object } = application;
  if (folder === undefined) return [];
  const { tool, isRecursive, overrides } = folder;
  const options = sourcesOf(object).flatMap((source) => {
    const isDirectory = isSet(source["directory"]) || textAt(object, "status", "sourceType") === "Directory";
    const recurses = objectAt(source, "directory")["recurse"] === true;
    return [
      ...otherFields(objectAt(source, tool), "recurse").map((field) => `${tool}.${field}`),
      ...(tool === "directory" && isDirectory && recurses !== isRecursive ? [`directory.recurse: ${recurses}`] : []),
      ...(tool === "kustomize" ? ["helm", "directory"].filter((other) => isSet(source[other])) : []),
      ...(tool === "kustomize" && source["plugin"] !== undefined ? ["plugin"] : []),
    ];
  });
  return [...options, ...overrides.filter((file) => overrideFilesOf(application).includes(file))];
}

/** Returns the files of a source's folder that override its options, the weakest first. */
export function overrideFilesOf({ namespace, name }: Application): readonly string[] {
  return ["", `-${name}`, `-${namespace}_${name}`].map((suffix) => `.argocd-source${suffix}.yaml`);
}
