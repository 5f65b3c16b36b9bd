// The writes of Argo CD, by its manual's pages on sync options, phases and waves, and resource tracking.
import { childAt, fieldAt, type JsonObject, objectsAt, resources, stringsAt, textAt } from "@keelson/api";
import { inParallel } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import { inventories, withField } from "@keelson/history";
import {
  lastOfEach,
  readLive,
  type Subject,
  subjectKey,
  tryRecreation,
  tryWrite,
  tryWriteOrRecreation,
  type Write,
} from "../dry-runs.ts";
import type { WriteMethod } from "../write-methods.ts";
import {
  type Application,
  doubtsAbout,
  isSet,
  notFollowed,
  type Source,
  type SyncingController,
} from "./application.ts";
import { optionsAnnotation, unappliedOptions, unfollowedSettings } from "./argo-cd-settings.ts";
import { helmHooks, policyAnnotation } from "./helm.ts";
import { type Hook, HookRunner } from "./hooks.ts";
import {
  annotationItems,
  annotationOf,
  asPruned,
  caveatAbout,
  createNamespace,
  droppedFrom,
  inApplyOrder,
  labelOf,
  placeAll,
  type Placed,
  subjectsOf,
  type ToolCluster,
  type ToolWrites,
  tryRemovals,
  withMetadata,
} from "./tool.ts";

/** Argo CD marks the objects of an application with this annotation, or before 3.0 with one of these labels. */
export const trackingAnnotation = "argocd.argoproj.io/tracking-id";
const trackingLabels = ["argocd.argoproj.io/instance", "app.kubernetes.io/instance"];
const hookAnnotation = "argocd.argoproj.io/hook";
const fieldManager = "argocd-controller";

/** The rules of Argo CD's Applications. */
export const argoCd: SyncingController = {
  group: "argoproj.io",
  kind: "Application",
  inventory: async ({ discovery }, { object }) => ({
    subjects: subjectsOf(discovery, inventories.argocd(object)),
    caveats: [],
  }),
  asUnderstood,
  isRemote: ({ object }) =>
    textAt(object, "spec", "destination", "name") !== "in-cluster" &&
    !/^https:\/\/kubernetes\.default\.svc\b/.test(textAt(object, "spec", "destination", "server")),
  cascades: ({ object }) =>
    stringsAt(object, "metadata", "finalizers").some((name) =>
      name.startsWith("resources-finalizer.argocd.argoproj.io"),
    ),
  outlives: (live, application) =>
    optionOf("Delete", live, application) === "false" ||
    annotationOf(live, policyAnnotation) === "keep" ||
    textAt(live, "kind") === "CustomResourceDefinition",
  sync,
};

/** Argo CD reads `Prune` and `Delete` from an Application only since 3.4. The image of its controller tells the version. */
async function asUnderstood({ list }: ToolCluster, application: Application): Promise<Application> {
  const path = ["spec", "syncPolicy", "syncOptions"];
  const options = stringsAt(application.object, ...path);
  const older = options.filter((option) => !/^(?:Prune|Delete)=false$/.test(option));
  if (older.length === options.length) return application;
  const pods = await list(resources.pods, {
    selector: "app.kubernetes.io/name=argocd-application-controller",
    isWhole: true,
  });
  const versions = (pods ?? [])
    .flatMap(({ live }) => objectsAt(live, "spec", "containers"))
    .flatMap((one) => /argo-?cd:v?(\d+\.\d+)/.exec(textAt(one, "image"))?.[1] ?? []);
  if (versions.length === 0) return { ...application, isKeepingInDoubt: true };
  const isOlder = versions.some((version) => /^(?:[12]\.\d+|3\.[0-3])$/.test(version));
  return isOlder ? { ...application, object: withField(application.object, path, older) } : application;
}

/** Argo CD puts no mark on a CRD, and so does not find it again once it has left the source. */
function isUntrackedCrd(live: JsonObject, { name }: Application): boolean {
  const isTracked =
    annotationOf(live, trackingAnnotation) !== "" || trackingLabels.some((label) => labelOf(live, label) === name);
  return live["kind"] === "CustomResourceDefinition" && !isTracked;
}

async function sync(
  cluster: ToolCluster,
  stored: Application,
  { objects, isPruneRequested, folder }: Source,
): Promise<ToolWrites> {
  const application = await asUnderstood(cluster, stored);
  const namespace = textAt(application.object, "spec", "destination", "namespace") || "default";
  const ordered = inApplyOrder(objects).toSorted((a, b) => waveOf(a) - waveOf(b));
  const all = lastOfEach(placeAll(cluster.discovery, ordered, { namespace, definitions: objects }));
  const runner = new HookRunner(cluster, { kind: "client-side", fieldManager });
  const createsNamespace =
    optionOf("CreateNamespace", undefined, application) === "true" &&
    !all.some(({ type, name }) => type.kind === "Namespace" && name === namespace);
  const created = createsNamespace ? await createNamespace(cluster, namespace, fieldManager) : [];
  const before = await runner.run(hooksOf(all, "PreSync"));
  const lasting = all.filter(({ manifest }) => !isHook(manifest));
  const { subjects: managed } = await argoCd.inventory(cluster, application);
  const known = new Set(managed.map(subjectKey));
  const applied = await inParallel(lasting, (one) =>
    apply(cluster, application, { ...one, isManaged: known.has(subjectKey(one)) }),
  );
  const dropped = droppedFrom(managed, all);
  const automated = childAt(application.object, "spec", "syncPolicy", "automated");
  const prunes = isPruneRequested || (automated?.["prune"] === true && automated["enabled"] !== false);
  const isKept = (live: JsonObject): boolean =>
    !prunes || isUntrackedCrd(live, application) || isHook(live) || optionOf("Prune", live, application) === "false";
  const { writes: pruned, kept } = await tryRemovals(cluster, dropped, isKept);
  const after = await runner.run([...hooksOf(all, "Sync"), ...hooksOf(all, "PostSync")]);
  const leftBehind = prunes ? "Argo CD does not prune" : "Only a sync with pruning, which --prune plans, deletes";
  const managesNamespace = isSet(fieldAt(application.object, "spec", "syncPolicy", "managedNamespaceMetadata"));
  const home = { type: resources.namespaces, namespace: "", name: namespace };
  const unfollowed = unfollowedSettings(application, {
    objects: [...objects, ...[...applied.flat(), ...pruned].map(({ live }) => live)],
    prunes: pruned.length > 0,
    adopts: applied.flat().some((one) => one.live !== undefined && !known.has(subjectKey(one))),
    recreates: applied.some((writes) => writes.length > 1),
    namespace: managesNamespace ? ((await readLive(cluster.send, home)).live as JsonObject | undefined) : undefined,
  });
  // An automated sync does not prune the last objects, though one that is asked for does.
  const isRefused =
    lasting.length === 0 && pruned.length > 0 && !isPruneRequested && automated?.["allowEmpty"] !== true;
  return {
    writes: [...created, ...before, ...applied.flat(), ...asPruned(pruned), ...after],
    caveats: [
      ...runner.caveats(),
      ...caveatAbout(
        kept.filter(({ live = {} }) => !isHook(live)),
        leftBehind,
        { isUnknown: !prunes },
      ),
      ...doubtsAbout(kept, application),
      ...notFollowed(application, [
        ...unappliedOptions(application, folder),
        ...unfollowed,
        ...(isRefused ? ["allowEmpty: false"] : []),
      ]),
    ],
  };
}

/** An object's own annotation overrides the application's sync options. */
function optionOf(name: string, object: object | undefined, application: Application): string | undefined {
  const options = [
    ...annotationItems(object, optionsAnnotation),
    ...stringsAt(application.object, "spec", "syncPolicy", "syncOptions"),
  ];
  return options.find((option) => option.startsWith(`${name}=`))?.slice(name.length + 1);
}

function waveOf(manifest: ManifestObject): number {
  return Number.parseInt(annotationOf(manifest, "argocd.argoproj.io/sync-wave"), 10) || 0;
}

function isHook(object: object): boolean {
  return (
    annotationOf(object, hookAnnotation) !== "" || !["", "crd-install"].includes(annotationOf(object, "helm.sh/hook"))
  );
}

/** Argo CD runs Helm's hooks of an install and of an upgrade in every sync. */
function hooksOf(all: readonly Placed[], phase: "PreSync" | "Sync" | "PostSync"): readonly Hook[] {
  const own = all.filter(({ manifest }) => annotationItems(manifest, hookAnnotation).includes(phase));
  const others = all.filter(({ manifest }) => annotationOf(manifest, hookAnnotation) === "");
  const events = { PreSync: ["pre-install", "pre-upgrade"], Sync: [], PostSync: ["post-install", "post-upgrade"] }[
    phase
  ];
  const withPolicies = own.map((hook) => {
    const policies = annotationItems(hook.manifest, "argocd.argoproj.io/hook-delete-policy");
    const isDeletedBefore = policies.length === 0 || policies.includes("BeforeHookCreation");
    return { ...hook, isDeletedBefore, isDeletedAfter: policies.includes("HookSucceeded") };
  });
  return [...withPolicies, ...helmHooks(others, events)];
}

async function apply(
  cluster: ToolCluster,
  application: Application,
  { manifest, isManaged, ...subject }: Placed & { readonly isManaged: boolean },
): Promise<readonly Write[]> {
  const read = await readLive(cluster.send, subject);
  // Unlike for pruning, no place overrides another. `Force` is no option of an Application.
  const own = annotationItems(manifest, optionsAnnotation);
  const common = stringsAt(application.object, "spec", "syncPolicy", "syncOptions");
  const stated = [...own, ...common];
  const annotated = [...own, ...annotationItems(read.live, optionsAnnotation)];
  // The files lack the marks that Argo CD adds, and an apply without them would remove them.
  const labels = trackingLabels.map((name) => [name, labelOf(manifest, name) || labelOf(read.live, name)] as const);
  const labelled = withMetadata(manifest, "labels", Object.fromEntries(labels));
  const isAdopted = !isManaged && read.live !== undefined && subject.type.kind !== "CustomResourceDefinition";
  const tracked = withMetadata(labelled, "annotations", {
    [trackingAnnotation]: isAdopted ? trackingIdOf(subject, application) : annotationOf(read.live, trackingAnnotation),
  });
  const base = { fieldManager, isLenient: stated.includes("Validate=false") };
  const takesOver = common.includes("ClientSideApplyMigration=false") ? undefined : /^kubectl-client-side-apply$/;
  const applying: WriteMethod =
    stated.includes("ServerSideApply=true") && !own.includes("ServerSideApply=false")
      ? { ...base, kind: "server-side", isForced: true, takesOver }
      : { ...base, kind: "client-side" };
  const isReplaced = [...annotated, ...common].includes("Replace=true");
  const attempt = { manifest: tracked, method: isReplaced ? ({ ...base, kind: "replace" } as const) : applying };
  // Argo CD only updates these kinds, because their deletion would take others along.
  const isSpared = isReplaced && ["Namespace", "CustomResourceDefinition"].includes(subject.type.kind);
  if (!annotated.includes("Force=true") || isSpared || read.live === undefined)
    return [await tryWrite(cluster, read, attempt)];
  return (isReplaced ? tryRecreation : tryWriteOrRecreation)(cluster, read, attempt);
}

function trackingIdOf({ type, namespace, name }: Subject, application: Application): string {
  const home = namespace || textAt(application.object, "spec", "destination", "namespace");
  return `${application.name}:${type.group}/${type.kind}:${home}/${name}`;
}
