// The writes of Flux, by its manual's pages on Kustomizations.
import { fieldAt, type JsonObject, objectAt, objectsAt, resources, textAt } from "@keelson/api";
import { inParallel } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import { inventories } from "@keelson/history";
import type { Caveat } from "../../report.ts";
import { lastOfEach, readLive, tryWrite, tryWriteOrRecreation, type Write } from "../dry-runs.ts";
import { type Application, notFollowed, otherFields, type Source, type SyncingController } from "./application.ts";
import { encryptedWrites, isEncrypted } from "./sops.ts";
import {
  annotationOf,
  asPruned,
  caveatAbout,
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

const group = "kustomize.toolkit.fluxcd.io";
/** Flux marks the objects of a Kustomization with these labels. */
export const ownerLabels = { name: `${group}/name`, namespace: `${group}/namespace` } as const;
/** The settings of a Kustomization that change the objects of its source. `flux build kustomization` applies them. */
const transformations = [
  "targetNamespace",
  "namePrefix",
  "nameSuffix",
  "commonMetadata",
  "patches",
  "images",
  "components",
  "postBuild",
  "buildMetadata",
];
/** The plan follows these settings too, or they do not change what a sync writes. */
const accountedFields = `${transformations.join(" ")} path sourceRef prune force deletionPolicy decryption dependsOn interval
  retryInterval timeout wait healthChecks healthCheckExprs serviceAccountName ignoreMissingComponents`;

/** Before it applies an object, Flux makes the fields of these managers its own. */
const replacedManagers = /^(?:kubectl|before-first-apply|kustomize-controller)/;

/** The rules of Flux's Kustomizations. */
export const fluxKustomizations: SyncingController = {
  group,
  kind: "Kustomization",
  inventory: async ({ discovery }, { object }) => ({
    subjects: subjectsOf(discovery, inventories.flux(object)),
    caveats: [],
  }),
  isRemote: ({ object }) => fieldAt(object, "spec", "kubeConfig") !== undefined,
  cascades: ({ object }) => {
    const policy = textAt(object, "spec", "deletionPolicy") || "MirrorPrune";
    const deletes = policy === "MirrorPrune" ? fieldAt(object, "spec", "prune") === true : policy !== "Orphan";
    return deletes && !isSuspended(object);
  },
  outlives: isKept,
  sync,
};

/** Returns whether Flux leaves a Kustomization or HelmRelease alone. */
export function isSuspended(application: JsonObject): boolean {
  return fieldAt(application, "spec", "suspend") === true;
}

/** Flux takes each of its policies from a label or an annotation. */
function hasPolicy(object: object | undefined, name: string, value: string): boolean {
  return [annotationOf, labelOf].some((read) => read(object, `${group}/${name}`).toLowerCase() === value);
}

function isIgnored(object: object | undefined): boolean {
  return hasPolicy(object, "reconcile", "disabled") || hasPolicy(object, "ssa", "ignore");
}

/** Flux also leaves an object that another Kustomization has taken over. */
function isKept(live: JsonObject, { namespace, name }: Application): boolean {
  const isOwn = labelOf(live, ownerLabels.name) === name && labelOf(live, ownerLabels.namespace) === namespace;
  return !isOwn || isIgnored(live) || hasPolicy(live, "prune", "disabled");
}

async function sync(
  cluster: ToolCluster,
  application: Application,
  { objects, isPruneRequested }: Source,
): Promise<ToolWrites> {
  const namespace = textAt(application.object, "spec", "targetNamespace") || "default";
  const all = lastOfEach(placeAll(cluster.discovery, inApplyOrder(objects), { namespace, definitions: objects }));
  const encrypted = all.filter(({ manifest }) => isEncrypted(manifest));
  const readable = all.filter(({ manifest }) => !isEncrypted(manifest));
  const applied = await inParallel(readable, (one) => apply(cluster, application, one));
  const { subjects: managed } = await fluxKustomizations.inventory(cluster, application);
  const secrets = await encryptedWrites(cluster, encrypted, managed);
  const dropped = droppedFrom(managed, all);
  const { namespaces = [], others = [] } = Object.groupBy(applied.flat(), ({ type }) =>
    type.kind === "Namespace" ? "namespaces" : "others",
  );
  const prunes = isPruneRequested || fieldAt(application.object, "spec", "prune") === true;
  const { writes: pruned, kept } = await tryRemovals(cluster, dropped, (live) => !prunes || isKept(live, application));
  return {
    writes: [...namespaces, ...secrets.writes, ...others, ...asPruned(pruned)],
    substituted: await substitutedSecrets(cluster, application),
    caveats: [
      ...untransformed(application, objects),
      ...secrets.caveats,
      ...caveatAbout(kept, "Flux does not prune"),
      ...notFollowed(application, otherFields(objectAt(application.object, "spec"), accountedFields)),
    ],
  };
}

/** `flux build` puts the values of these Secrets into any field, from where they must not reach a report. */
async function substitutedSecrets(
  { send }: ToolCluster,
  { namespace, object }: Application,
): Promise<readonly Write[]> {
  const names = objectsAt(object, "spec", "postBuild", "substituteFrom").flatMap((one) =>
    one["kind"] === "Secret" ? textAt(one, "name") : [],
  );
  const reads = await inParallel(names, (name) => readLive(send, { type: resources.secrets, namespace, name }));
  return reads.filter(({ live, forbidden, refusal }) => (live ?? forbidden ?? refusal) !== undefined);
}

async function apply(
  cluster: ToolCluster,
  application: Application,
  { manifest, ...subject }: Placed,
): Promise<readonly Write[]> {
  const read = await readLive(cluster.send, subject);
  const isOnlyCreated = hasPolicy(manifest, "ssa", "ifnotpresent") && read.live !== undefined;
  if (isIgnored(manifest) || isIgnored(read.live) || isOnlyCreated) return [];
  const labels = { [ownerLabels.name]: application.name, [ownerLabels.namespace]: application.namespace };
  const takesOver = [manifest, read.live].some((one) => hasPolicy(one, "ssa", "merge")) ? undefined : replacedManagers;
  const method = { kind: "server-side", isForced: true, takesOver, fieldManager: "kustomize-controller" } as const;
  const attempt = { manifest: withMetadata(manifest, "labels", labels), method };
  const isForced =
    fieldAt(application.object, "spec", "force") === true ||
    [manifest, read.live].some((one) => hasPolicy(one, "force", "enabled"));
  return isForced ? tryWriteOrRecreation(cluster, read, attempt) : [await tryWrite(cluster, read, attempt)];
}

/** The output of `flux build` can be told from the plain files by its labels. */
function untransformed({ name, object }: Application, objects: readonly ManifestObject[]): readonly Caveat[] {
  const settings = transformations.filter((field) => fieldAt(object, "spec", field) !== undefined);
  if (settings.length === 0 || objects.every((one) => labelOf(one, ownerLabels.name) === name)) return [];
  const message = `The Kustomization changes its objects with ${settings.join(", ")}. Plan the output of flux build kustomization ${name} instead.`;
  return [{ topic: "incomplete", message }];
}
