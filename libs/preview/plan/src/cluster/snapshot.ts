// Copies a cluster's objects with the caller's rights. Of Secrets and most custom resources it asks only for
// the metadata. A caller who may not list all pods gets the namespaces of the change.
import {
  builtinKinds,
  childAt,
  formatApiVersion,
  keyOf,
  type KubeObject,
  objectsAt,
  parseApiVersion,
  resourceId,
  resources,
  type ResourceType,
  stringAt,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import { type ApiClient, type ApiFailure, type Discovery, inParallel, listResource, shareWith } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import { contentsOf, reduced } from "./reduce.ts";
import { clientOver, metadataClientOver, type Send } from "./requests.ts";
import { isFailure } from "./retries.ts";

export type Collection = {
  readonly type: ResourceType;
  readonly isMetadataOnly: boolean;
  readonly objects: Map<string, KubeObject>;
  /** By key, the objects of which the copy holds only a part: custom resources and ConfigMaps. Only the graph of references reads them. */
  readonly contents?: Map<string, KubeObject>;
};

export type Snapshot = {
  readonly takenMs: number;
  readonly discovery: Discovery;
  /** By resource id. It has every resource that the copy can hold, also the unlisted ones. */
  readonly collections: ReadonlyMap<string, Collection>;
  /** By resource id. */
  readonly unlisted: ReadonlyMap<string, ApiFailure>;
  /** Undefined if all were copied. */
  readonly namespaces: readonly string[] | undefined;
  /** If the Secrets are unlisted, those of these namespaces were copied all the same. */
  readonly secretNamespaces: readonly string[];
};

export type SnapshotOptions = {
  readonly send: Send;
  readonly clock: Clock;
  readonly discovery: Discovery;
  /** Those that the change names. */
  readonly namespaces: readonly string[];
  readonly objectsMax: number;
  /** True if the plan may have to prove that nothing names an object. The collections then have `contents`. */
  readonly needsContents: boolean;
};

/** These record the work of the cluster's components. Most are many and always changing, and none has consequences in a plan. */
export const uncopiedResources: readonly ResourceType[] = [
  resources.endpoints,
  resources.events,
  resources.ipaddresses,
  resources.leases,
  resources.storageversionmigrations,
];
const skipped: ReadonlySet<string> = new Set(uncopiedResources.map(resourceId));

/** The custom resources of these groups are copied whole: routes, and the pools of a node autoscaler. */
const understoodGroups: ReadonlySet<string> = new Set(["gateway.networking.k8s.io", "karpenter.sh"]);

/** They say which other resources are needed, and how much of them. */
const definitionsId = resourceId(resources.customresourcedefinitions);
const policyIds = ["validatingadmissionpolicies", "mutatingadmissionpolicies"].map(
  (resource) => `${resource}.admissionregistration.k8s.io`,
);

export async function takeSnapshot(options: SnapshotOptions): Promise<Snapshot> {
  const { clock, discovery } = options;
  const reader = new Reader(options);
  await reader.readPods();
  const served = discovery.resources.filter((type) => resourceId(type) !== "pods" && !skipped.has(resourceId(type)));
  const first = served.filter((type) => [definitionsId, ...policyIds].includes(resourceId(type)));
  await inParallel(first, (type) => reader.read(type, false));
  const definitions = reader.collections.get(definitionsId)?.objects;
  rejectPartialDiscovery(discovery, [...(definitions?.values() ?? [])]);
  const parameters = parameterKinds(
    policyIds.flatMap((id) => [...(reader.collections.get(id)?.objects.values() ?? [])]),
  );
  const others = served.filter(
    (type) => !first.includes(type) && (isBuiltIn(type) || definitions?.has(resourceId(type))),
  );
  await inParallel(others, (type) => {
    const id = resourceId(type);
    const isWhole = isBuiltIn(type) || understoodGroups.has(type.group) || parameters.has(`${type.group}/${type.kind}`);
    return reader.read(type, id === "secrets" || !(isWhole || isScalable(definitions?.get(id))));
  });
  const secretNamespaces = await reader.readPermittedSecrets();
  const { collections, unlisted, namespaces } = reader;
  return { takenMs: clock.wallMs(), discovery, collections, unlisted, namespaces, secretNamespaces };
}

/** An aggregated API can be down for months. Any other group is the API server's own, and without it objects would seem absent. */
function rejectPartialDiscovery({ unavailable }: Discovery, definitions: readonly KubeObject[]): void {
  const own = new Set([
    ...builtinKinds.groups.map(({ group }) => group),
    ...definitions.map((one) => stringAt(one, "spec", "group")),
  ]);
  const missing = unavailable.find(({ group }) => own.has(group));
  if (missing !== undefined) throw undiscovered(missing);
}

/** Returns the error for an API group that a plan needs, and that did not answer. */
export function undiscovered(missing: Discovery["unavailable"][number]): AppError {
  return new AppError("plan.unlisted", `this plan needs the API ${formatApiVersion(missing)}: ${missing.message}`);
}

/** Throws AppError `plan.unlisted` unless the list is forbidden, or cannot be made, as without its conversion webhook. */
export function rejectFailedList(type: ResourceType, { code, message }: ApiFailure): void {
  if (code === 410 || isFailure({ code, body: { message } }))
    throw new AppError("plan.unlisted", `this plan needs the list of ${resourceId(type)}: ${message}`);
}

/** Returns whether the snapshot has all objects of a resource in a namespace, or without one in all. */
export function isListed(snapshot: Snapshot, resource: string, namespace: string): boolean {
  const { collections, unlisted, namespaces, secretNamespaces } = snapshot;
  if (unlisted.has(resource)) return resource === "secrets" && secretNamespaces.includes(namespace);
  return collections.get(resource)?.type.namespaced !== true || namespaces?.includes(namespace) !== false;
}

export function isBuiltIn({ group, resource }: ResourceType): boolean {
  return builtinKinds.preferred(group, resource) !== undefined || group === "admissionregistration.k8s.io";
}

function parameterKinds(policies: readonly KubeObject[]): ReadonlySet<string> {
  const kinds = policies.flatMap((policy) => childAt(policy, "spec", "paramKind") ?? []);
  return new Set(kinds.map((one) => `${groupOf(stringAt(one, "apiVersion"))}/${stringAt(one, "kind")}`));
}

export function groupOf(apiVersion: string): string {
  return parseApiVersion(apiVersion)?.group ?? "";
}

/** A disruption budget reads the replicas of such a resource. */
function isScalable(definition: KubeObject | undefined): boolean {
  return objectsAt(definition, "spec", "versions").some((one) => childAt(one, "subresources", "scale") !== undefined);
}

class Reader {
  readonly collections = new Map<string, Collection>();
  readonly unlisted = new Map<string, ApiFailure>();
  namespaces: readonly string[] | undefined;
  readonly #options: SnapshotOptions;
  readonly #whole: ApiClient;
  readonly #metadata: ApiClient;
  #count = 0;

  constructor(options: SnapshotOptions) {
    const { send, clock } = options;
    this.#options = options;
    this.#whole = clientOver(send, clock);
    this.#metadata = metadataClientOver(send, clock);
  }

  /** Decides which namespaces are copied. */
  async readPods(): Promise<void> {
    await this.read(resources.pods, false);
    if (this.unlisted.get("pods")?.code === 403 && this.#options.namespaces.length > 0) {
      this.namespaces = this.#options.namespaces;
      this.unlisted.delete("pods");
      await this.read(resources.pods, false);
    }
    const failure = this.unlisted.get("pods");
    if (failure !== undefined) throw new AppError("plan.unlisted", `a plan needs the list of pods: ${failure.message}`);
  }

  /** Few may list the Secrets of all namespaces. This lists those of the change, and returns where that was allowed. */
  async readPermittedSecrets(): Promise<readonly string[]> {
    const failure = this.unlisted.get("secrets");
    if (failure?.code !== 403) return [];
    const objects = new Map<string, KubeObject>();
    const permitted: string[] = [];
    for (const namespace of this.#options.namespaces) {
      this.unlisted.delete("secrets");
      await this.read(resources.secrets, true, [namespace]);
      if (!this.unlisted.has("secrets")) permitted.push(namespace);
      for (const [key, secret] of this.collections.get("secrets")?.objects ?? []) objects.set(key, secret);
    }
    this.collections.set("secrets", { type: resources.secrets, isMetadataOnly: true, objects });
    this.unlisted.set("secrets", failure);
    return permitted;
  }

  async read(type: ResourceType, isMetadataOnly: boolean, namespaces = this.namespaces): Promise<void> {
    const { clock, objectsMax, needsContents } = this.#options;
    const keepsContents = needsContents && (resourceId(type) === "configmaps" || (isMetadataOnly && !isBuiltIn(type)));
    const contents = new Map<string, KubeObject>();
    const objects = new Map<string, KubeObject>();
    this.collections.set(resourceId(type), { type, isMetadataOnly, objects, ...(keepsContents && { contents }) });
    const onPage = ({ items }: { readonly items: readonly object[] }): void => {
      this.#count += items.length;
      if (this.#count > objectsMax)
        throw new AppError("plan.too-large", `the cluster has more than ${objectsMax} objects, too many to simulate`);
      // Neighbours in a list are mostly alike.
      let previous: KubeObject | undefined;
      for (const item of items as readonly KubeObject[]) {
        previous = shareWith(reduced(type, item, { isMetadataOnly }), previous);
        objects.set(keyOf(item), previous);
        if (keepsContents) contents.set(keyOf(item), contentsOf(item));
      }
    };
    // The managed fields of a Secret name its keys.
    const withoutOwners = resourceId(type) !== "secrets";
    const client = isMetadataOnly && !keepsContents ? this.#metadata : this.#whole;
    for (const namespace of (type.namespaced ? namespaces : undefined) ?? [undefined]) {
      const outcome = await listResource(client, type, { clock, namespace, onPage, withoutOwners });
      if (outcome.ok) continue;
      rejectFailedList(type, outcome.status);
      objects.clear();
      return void this.unlisted.set(resourceId(type), outcome.status);
    }
  }
}
