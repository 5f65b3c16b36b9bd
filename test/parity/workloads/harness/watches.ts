// One cluster-wide watch per kind, shared by all scenarios, with every change that it has seen.
import { setTimeout as sleep } from "node:timers/promises";
import type { Api } from "../../../interop/conformance/framework/api.ts";
import type { AnyObject } from "../scenario.ts";

export type Resource = { readonly apiVersion: string; readonly plural: string; readonly namespaced: boolean };
export type Change = { readonly type: string; readonly object: AnyObject };

/** The objects of one kind in one namespace. */
export class Collection {
  readonly objects = new Map<string, AnyObject>();
  readonly changes: Change[] = [];
  readonly listeners = new Set<() => void>();

  apply(change: Change): void {
    const name = change.object.metadata?.name ?? "";
    if (change.type === "DELETED") this.objects.delete(name);
    else this.objects.set(name, change.object);
    this.changes.push(change);
    for (const listener of this.listeners) listener();
  }
}

type Discovered = { readonly resources: readonly { name: string; kind: string; namespaced: boolean }[] };
type Groups = { readonly groups: readonly { readonly versions: readonly { readonly groupVersion: string }[] }[] };
type Listed = { readonly metadata: { readonly resourceVersion: string }; readonly items: readonly AnyObject[] };

export class Watches {
  readonly #api: Api;
  readonly #resources = new Map<string, Resource>();
  readonly #collections = new Map<string, Collection>();
  readonly #listed = new Map<string, Promise<void>>();
  #isStopped = false;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Learns the served kinds. Where two groups have a kind of the same name, the first one counts. */
  async discover(): Promise<void> {
    const { groups } = await this.#api.call<Groups>("GET", "/apis");
    // A group lists its preferred version first. Upstream has some kinds only in a later one.
    for (const apiVersion of ["v1", ...groups.flatMap(({ versions }) => versions.map((one) => one.groupVersion))]) {
      const { resources } = await this.#api.call<Discovered>("GET", prefixOf(apiVersion));
      for (const { name, kind, namespaced } of resources)
        if (!name.includes("/") && !this.#resources.has(kind))
          this.#resources.set(kind, { apiVersion, plural: name, namespaced });
    }
  }

  resource(kind: string): Resource {
    const resource = this.#resources.get(kind);
    if (resource === undefined) throw new Error(`the kind ${kind} is not served`);
    return resource;
  }

  path(kind: string, namespace?: string): string {
    const { apiVersion, plural, namespaced } = this.resource(kind);
    return `${prefixOf(apiVersion)}${namespaced && namespace !== undefined ? `/namespaces/${namespace}` : ""}/${plural}`;
  }

  collection(kind: string, namespace: string): Collection {
    const key = `${kind}/${this.resource(kind).namespaced ? namespace : ""}`;
    const collection = this.#collections.get(key) ?? new Collection();
    this.#collections.set(key, collection);
    return collection;
  }

  /** Starts the kind's watch, unless it runs. Resolves once the existing objects are known. */
  watch(kind: string): Promise<void> {
    const listed = this.#listed.get(kind) ?? this.#list(kind).then((version) => void this.#follow(kind, version));
    this.#listed.set(kind, listed);
    return listed;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Applies what has changed since the last event, and returns the list's resourceVersion. */
  async #list(kind: string): Promise<string> {
    const { metadata, items } = await this.#api.call<Listed>("GET", this.path(kind));
    const uids = new Set(items.map((object) => object.metadata?.uid));
    const known = [...this.#collections].flatMap(([key, { objects }]) =>
      key.startsWith(`${kind}/`) ? [...objects.values()] : [],
    );
    for (const object of known) if (!uids.has(object.metadata?.uid)) this.#apply(kind, { type: "DELETED", object });
    const versions = new Map(known.map((object) => [object.metadata?.uid, object.metadata?.resourceVersion]));
    for (const object of items) {
      const before = versions.get(object.metadata?.uid);
      if (before !== object.metadata?.resourceVersion)
        this.#apply(kind, { type: before === undefined ? "ADDED" : "MODIFIED", object });
    }
    return metadata.resourceVersion;
  }

  async #follow(kind: string, from: string): Promise<void> {
    let version = from;
    while (!this.#isStopped) {
      try {
        const query = `watch=true&allowWatchBookmarks=true&resourceVersion=${version}`;
        for await (const line of await this.#api.lines(`${this.path(kind)}?${query}`)) {
          const change = JSON.parse(line) as Change;
          if (change.type === "ERROR") {
            // This process fell too far behind.
            process.stderr.write(`the watch of ${kind} has missed changes: ${line}\n`);
            version = await this.#list(kind);
            break;
          }
          version = change.object.metadata?.resourceVersion ?? version;
          if (change.type !== "BOOKMARK") this.#apply(kind, change);
        }
      } catch {
        // The client ends a silent watch after a minute. It resumes where it was.
        await sleep(200);
      }
    }
  }

  #apply(kind: string, change: Change): void {
    this.collection(kind, change.object.metadata?.namespace ?? "").apply(change);
  }
}

function prefixOf(apiVersion: string): string {
  return apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
}
