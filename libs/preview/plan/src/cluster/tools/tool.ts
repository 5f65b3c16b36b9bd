// What the files of this folder share. Each turns one tool's operation into the writes that the tool would make, in its
// order, and tries them by dry run.
import {
  type JsonObject,
  objectsAt,
  parseApiVersion,
  resources,
  type ResourceType,
  stringAt,
  textAt,
} from "@keelson/api";
import { type Discovery, inParallel } from "@keelson/control";
import type { ManifestObject } from "@keelson/control/manifests";
import { withField } from "@keelson/history";
import type { Clock } from "@keelson/ports";
import { refOf } from "../../names.ts";
import type { Caveat } from "../../report.ts";
import { listed, nameOf } from "../../wording.ts";
import {
  type DryRuns,
  readLive,
  type Subject,
  subjectKey,
  subjectOfManifest,
  tryDelete,
  tryWrite,
  withoutValues,
  type Write,
} from "../dry-runs.ts";
import { undiscovered } from "../snapshot.ts";
import type { List } from "./lists.ts";

/** The real cluster, which gets only reads and dry runs. */
export type ToolCluster = DryRuns & { readonly discovery: Discovery; readonly clock: Clock; readonly list: List };

/** The writes of an operation in their order, and what they leave out. */
export type ToolWrites = {
  readonly writes: readonly Write[];
  readonly caveats: readonly Caveat[];
  /** The Secrets whose values the tool has put into the manifests. */
  readonly substituted?: readonly Write[];
};

/** An object of the change together with its manifest. */
export type Placed = Subject & { readonly manifest: ManifestObject };

/** Finds the resource of each manifest. Unlike kubectl, these tools wait until the `definitions` are served. */
export function placeAll(
  discovery: Discovery,
  manifests: readonly ManifestObject[],
  { namespace, definitions }: { readonly namespace: string; readonly definitions: readonly ManifestObject[] },
): readonly Placed[] {
  const defined = { resources: definitions.flatMap(definedResource), unavailable: [] };
  return manifests.map((manifest) => {
    const served = subjectOfManifest(discovery, { namespace }, manifest);
    if (served.refusal === undefined) return { ...served, manifest };
    const later = subjectOfManifest(defined, { namespace }, manifest);
    return later.refusal === undefined ? { ...later, isNewKind: true, manifest } : { ...served, manifest };
  });
}

/** Returns the resource that a CustomResourceDefinition adds, and nothing for any other object. */
export function definedResource(manifest: ManifestObject): Discovery["resources"] {
  if (manifest.kind !== "CustomResourceDefinition") return [];
  const object = manifest as JsonObject;
  const served = objectsAt(object, "spec", "versions").filter((version) => version["served"] === true);
  const versions = served.map((version) => stringAt(version, "name"));
  const name = (field: string): string => stringAt(object, "spec", "names", field);
  return versions.slice(0, 1).map((version) => ({
    group: stringAt(object, "spec", "group"),
    version,
    versions,
    resource: name("plural"),
    kind: name("kind"),
    singular: name("singular"),
    shortNames: [],
    verbs: [],
    namespaced: stringAt(object, "spec", "scope") === "Namespaced",
  }));
}

/** An object without a version, as an inventory lists it. */
export type Listed = {
  readonly group: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
};

/** Returns the entry for a manifest, which is in `namespace` unless it names its own. */
export function listedOf({ apiVersion, kind, metadata }: ManifestObject, namespace: string): Listed {
  const group = parseApiVersion(apiVersion)?.group ?? "";
  return { group, kind, namespace: metadata.namespace || namespace, name: metadata.name };
}

/** Returns the resource of a kind, if the cluster serves it. Throws AppError `plan.unlisted` if its API did not say. */
export function servedType(
  discovery: Discovery,
  { group, kind }: Pick<Listed, "group" | "kind">,
): ResourceType | undefined {
  const type = discovery.resources.find((one) => one.group === group && one.kind === kind);
  const silent = discovery.unavailable.find((one) => one.group === group);
  if (type === undefined && silent !== undefined) throw undiscovered(silent);
  return type;
}

/** Returns whether a write deletes its object. */
export function isDeletion({ wanted, refusal }: Write): boolean {
  return wanted === undefined && refusal === undefined;
}

/** Marks deletions that only follow from what the input lacks. */
export function asPruned(deletions: readonly Write[]): readonly Write[] {
  return deletions.map((one) => ({ ...one, isPruned: true }));
}

/** Returns the subjects of those entries whose kind the cluster serves. */
export function subjectsOf(discovery: Discovery, entries: readonly Listed[]): readonly Subject[] {
  return entries.flatMap(({ group, kind, namespace, name }) => {
    const type = servedType(discovery, { group, kind });
    return type === undefined ? [] : [{ type, namespace: type.namespaced ? namespace : "", name }];
  });
}

/** Returns the subjects that a tool managed before and that are no longer among the wanted ones. */
export function droppedFrom(managed: readonly Subject[], wanted: readonly Subject[]): readonly Subject[] {
  const staying = new Set(wanted.map(subjectKey));
  return managed.filter((one) => !staying.has(subjectKey(one)));
}

/**
 * Tries to delete the objects that exist, except those that `isKept` protects. An object that the caller may not read
 * counts as existing and unprotected.
 */
export async function tryRemovals(
  cluster: ToolCluster,
  subjects: readonly Subject[],
  isKept: (live: JsonObject) => boolean = () => false,
): Promise<{ readonly writes: readonly Write[]; readonly kept: readonly Write[] }> {
  const reads = await inParallel(subjects, (subject) => readLive(cluster.send, subject, withoutValues(subject)));
  const present = reads.filter(({ live, forbidden, refusal }) => (live ?? forbidden ?? refusal) !== undefined);
  const kept = new Set(present.filter(({ live }) => live !== undefined && isKept(live as JsonObject)));
  const removed = present.filter((read) => !kept.has(read));
  const writes = await inParallel(removed, ({ type, namespace, name }) =>
    tryDelete(cluster, { type, namespace, name }),
  );
  return { writes, kept: [...kept] };
}

/** Tries to create a namespace, unless it exists or cannot be read. */
export async function createNamespace(
  cluster: ToolCluster,
  name: string,
  fieldManager: string,
): Promise<readonly Write[]> {
  const read = await readLive(cluster.send, { type: resources.namespaces, namespace: "", name });
  if (read.live !== undefined || read.forbidden !== undefined) return [];
  const manifest = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
  return [await tryWrite(cluster, read, { manifest, method: { kind: "client-side", fieldManager } })];
}

/** Returns the value of an annotation, which is empty if the object lacks it. */
export function annotationOf(object: object | undefined, name: string): string {
  return textAt(object as JsonObject | undefined, "metadata", "annotations", name);
}

/** Returns the value of a label, which is empty if the object lacks it. */
export function labelOf(object: object | undefined, name: string): string {
  return textAt(object as JsonObject | undefined, "metadata", "labels", name);
}

/** Returns the items of a comma-separated annotation. */
export function annotationItems(object: object | undefined, name: string): readonly string[] {
  return annotationOf(object, name)
    .split(",")
    .flatMap((item) => item.trim() || []);
}

/** Returns a copy of the manifest with these labels or annotations, leaving out those that are empty. */
export function withMetadata(
  manifest: ManifestObject,
  field: "labels" | "annotations",
  entries: Readonly<Record<string, string>>,
): ManifestObject {
  const set = (object: JsonObject, [name, value]: readonly [string, string]): JsonObject =>
    value === "" ? object : withField(object, ["metadata", field, name], value);
  return Object.entries(entries).reduce(set, manifest as JsonObject) as ManifestObject;
}

/** Returns a caveat that ends with the names of the objects, and none if there are no objects. */
export function caveatAbout(
  subjects: readonly Subject[],
  start: string,
  rest: Partial<Pick<Caveat, "topic" | "isUnknown">> = {},
): readonly Caveat[] {
  const names = subjects.map((subject) => nameOf(refOf(subject.type, { metadata: subject })));
  return names.length === 0 ? [] : [{ topic: "input", message: `${start} ${listed(names)}.`, ...rest }];
}

/** What others need comes first, and what intercepts requests comes last. Other kinds are in between. */
const earlyKinds =
  `CustomResourceDefinition Namespace PriorityClass StorageClass ResourceQuota LimitRange ServiceAccount Secret
  ConfigMap PersistentVolume PersistentVolumeClaim ClusterRole Role`.split(/\s+/);
const lateKinds = ["APIService", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"];

/** Orders manifests by kind, roughly as GitOps controllers do. */
export function inApplyOrder(manifests: readonly ManifestObject[]): readonly ManifestObject[] {
  const rankOf = ({ kind }: ManifestObject): number =>
    earlyKinds.includes(kind) ? earlyKinds.indexOf(kind) : earlyKinds.length + Number(lateKinds.includes(kind));
  return manifests.toSorted((a, b) => rankOf(a) - rankOf(b));
}
