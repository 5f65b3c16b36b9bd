// The objects of the copy at one moment, as the rules read them. It notes each read of something that could not be listed,
// so that no rule can prove a change harmless from an absence that is only a blind spot.
import {
  controllerOf,
  isTerminating,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectKey,
  type Pod,
  resources,
  type ResourceType,
} from "@keelson/api";
import { isActive } from "@keelson/controllers";
import { type ReferenceGraph, templatePathOf, type Use } from "@keelson/findings";
import type { Write } from "../cluster/dry-runs.ts";
import { isListed, type Snapshot } from "../cluster/snapshot.ts";
import type { ObjectRef } from "../report.ts";
import type { State } from "../simulation/object-log.ts";
import { graphOf } from "./graph.ts";

/** The resources from whose templates pods will be made. An old ReplicaSet makes none, unless somebody rolls back. */
export const workloadResources = [
  "deployments.apps",
  "statefulsets.apps",
  "daemonsets.apps",
  "jobs.batch",
  "cronjobs.batch",
];

/** A view of one state. Objects that are terminating count as gone. */
export class Moment {
  readonly state: State;
  readonly #snapshot: Snapshot;
  readonly #blindSpots: Set<string>;
  readonly #writes: readonly Write[];
  #graph: ReferenceGraph | undefined;
  readonly #lists = new Map<string, ReadonlyMap<string, readonly KubeObject[]>>();
  readonly #samples = new Map<string, readonly Pod[]>();
  readonly #values = new Map<string, { readonly value: unknown; readonly blindSpots: readonly string[] }>();

  /** The ids of resources that were read although they are not wholly known are added to `blindSpots`. `writes` have led to the state. */
  constructor(
    state: State,
    snapshot: Snapshot,
    { blindSpots, writes }: { readonly blindSpots: Set<string>; readonly writes: readonly Write[] },
  ) {
    this.#writes = writes;
    this.state = state;
    this.#snapshot = snapshot;
    this.#blindSpots = blindSpots;
  }

  /** Returns one object. `resource` is an id such as `deployments.apps`. */
  get<T extends KubeObject = KubeObject>(resource: string, namespace: string, name: string): T | undefined {
    const type = this.#read(resource, namespace);
    const object = type && this.state.of(type).get(objectKey(type.namespaced ? namespace : "", name));
    return object === undefined || isTerminating(object) ? undefined : (object as T);
  }

  /** Returns the objects of a resource in a namespace, or without one in all. */
  list<T extends KubeObject = KubeObject>(resource: string, namespace = ""): readonly T[] {
    const type = this.#read(resource, namespace);
    if (type === undefined) return [];
    let lists = this.#lists.get(resource);
    if (lists === undefined) {
      const all = [...this.state.of(type).values()].filter((object) => !isTerminating(object));
      lists = Map.groupBy(all, ({ metadata }) => metadata.namespace ?? "").set("", all);
      this.#lists.set(resource, lists);
    }
    return (lists.get(type.namespaced ? namespace : "") ?? []) as readonly T[];
  }

  /** Returns the pods that run or are about to, with one for all that were made from the same template. */
  pods(namespace = ""): readonly Pod[] {
    const all = this.list<Pod>("pods", namespace);
    const known = this.#samples.get(namespace);
    if (known !== undefined) return known;
    const samples = [...new Map(all.filter(isActive).map((pod) => [templateIdOf(pod), pod])).values()];
    this.#samples.set(namespace, samples);
    return samples;
  }

  /** Returns `pods`, and the pods that the workloads would create next. */
  podsAndTemplates(namespace = ""): readonly Pod[] {
    const templates = workloadResources.flatMap((resource) =>
      this.list(resource, namespace).map((workload) => templateOf(this.#typeOf(resource), workload)),
    );
    return [...this.pods(namespace), ...templates];
  }

  /** Returns the workloads and pods that cannot do without an object, or that pull their images with it. */
  podUsersOf(ref: ObjectRef): readonly Use[] {
    for (const resource of ["pods", ...workloadResources]) this.#read(resource, ref.namespace);
    return this.#usesOf(ref).filter(
      ({ from, why }) => (why === "uses" || why === "pulls-with") && templatePathOf(from) !== undefined,
    );
  }

  /** Returns the typed references to an object from the resources of these API groups. */
  certainUsersOf(ref: ObjectRef, groups: readonly string[]): readonly Use[] {
    for (const [resource, { type }] of this.#snapshot.collections)
      if (groups.includes(type.group)) this.#read(resource, "");
    return this.#usesOf(ref).filter(({ from, isCertain }) => isCertain && groups.includes(from.group));
  }

  /** Returns all objects that may use an object, of any kind and in any namespace. The values of Secrets are not searched. */
  usersOf(ref: ObjectRef): readonly Use[] {
    for (const [resource, { isMetadataOnly, contents }] of this.#snapshot.collections) {
      if (resource === "secrets") continue;
      if (this.list(resource).length > 0 && isMetadataOnly && contents === undefined) this.#blindSpots.add(resource);
    }
    return this.#usesOf(ref);
  }

  #usesOf({ resource, namespace, name }: ObjectRef): readonly Use[] {
    const [plural = "", ...group] = resource.split(".");
    this.#graph ??= graphOf(this.state, this.#snapshot, this.#writes);
    return this.#graph.usersOf({ group: group.join("."), resource: plural, namespace, name }).uses;
  }

  /** Computes a value once for each key. The blind spots of that computation count for every rule that asks for the value. */
  once<T>(key: string, compute: () => T): T {
    let known = this.#values.get(key);
    if (known === undefined) {
      const earlier = [...this.#blindSpots];
      this.#blindSpots.clear();
      known = { value: compute(), blindSpots: [...this.#blindSpots] };
      this.#values.set(key, known);
      for (const resource of earlier) this.#blindSpots.add(resource);
    }
    for (const resource of known.blindSpots) this.#blindSpots.add(resource);
    return known.value as T;
  }

  /** Returns the types of all resources that the copy holds. */
  types(): readonly ResourceType[] {
    return [...this.#snapshot.collections.values()].map(({ type }) => type);
  }

  #typeOf(resource: string): ResourceType {
    return this.#snapshot.collections.get(resource)?.type ?? resources.pods;
  }

  #read(resource: string, namespace: string): ResourceType | undefined {
    if (!isListed(this.#snapshot, resource, namespace)) this.#blindSpots.add(resource);
    return this.#snapshot.collections.get(resource)?.type;
  }
}

/** Returns a workload's template as a pod with the workload's name and namespace. For a pod, that is the pod. */
export function templateOf(type: Pick<ResourceType, "group" | "resource">, workload: KubeObject): Pod {
  const template = objectAt(workload as JsonObject, ...(templatePathOf(type) ?? ["spec", "template"]));
  const { name, namespace } = workload.metadata;
  return { ...template, metadata: { ...objectAt(template, "metadata"), name, namespace } } as Pod;
}

/** Returns a text that is equal for the pods of one revision of one workload. */
export function templateIdOf(pod: Pod): string {
  return `${controllerOf(pod)?.uid ?? pod.metadata.uid}/${pod.metadata.labels?.["controller-revision-hash"] ?? ""}`;
}
