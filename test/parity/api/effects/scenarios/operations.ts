// Every operation of one resource in all its variants, each on the same three objects.
import { formatApiVersion, isStored, type JsonObject, type Kind, stringAt } from "@keelson/api";
import { nameIn, pathOf } from "../../requests.ts";
import { changed } from "../../sequences/objects.ts";
import { nameOf } from "../facts.ts";
import type { Observer, Scenario, Step } from "../observer.ts";
import { companions, objectOf, type Subject, subresources } from "../subjects.ts";
import { type Operation, subresourceOf } from "../surface.ts";
import { stepNameOf, type Variant, variantsOf, verdictOf } from "../variants.ts";
import { until } from "../wait.ts";
import { observeWatch } from "../watches.ts";

const lastConditions: Readonly<Record<string, RegExp>> = {
  APIService: /"type":"Available"/,
  CustomResourceDefinition: /"type":"Established","status":"True"/,
};

export function operationsScenario(subject: Subject, operations: readonly Operation[]): Scenario {
  return async (observer) => {
    const version = observer.server.isUpstream ? subject.upstreamVersion : subject.kind.version;
    const run = new ResourceRun(observer, { ...subject, kind: { ...subject.kind, version } });
    await run.setUp();
    for (const operation of operations)
      for (const variant of variantsOf(subject.kind, operation)) await run.try(operation, variant);
    await run.tearDown();
  };
}

class ResourceRun {
  readonly #observer: Observer;
  readonly #subject: Subject;
  readonly #kind: Kind;
  /** What exists before each request. */
  readonly #objects: readonly JsonObject[];

  constructor(observer: Observer, subject: Subject) {
    this.#observer = observer;
    this.#subject = subject;
    this.#kind = subject.kind;
    const own = isStored(subject.kind) ? [0, 1, 2].map((index) => this.#object(index)) : [];
    this.#objects = [...own, ...(companions[subject.kind.kind] ?? [])];
    observer.setSubject(subject.kind);
  }

  async setUp(): Promise<void> {
    for (const object of this.#objects) await this.#create(object);
  }

  async tearDown(): Promise<void> {
    for (const object of this.#objects) await this.#observer.remove(object);
  }

  async try(operation: Operation, variant: Variant): Promise<void> {
    const name = stepNameOf(operation, variant);
    const { index = 0 } = subresources[subresourceOf(operation)] ?? {};
    const object = this.#object(variant.isMissing === true ? 3 : index);
    const usual = {
      method: operation.method,
      path: `${this.#pathOf(operation, object)}?${this.#queryOf(operation, variant)}`,
      body: await this.#bodyOf(operation, variant, object),
    };
    const { mutation, ...request } = await this.#withValues({ ...usual, mutation: variant.mutation ?? null }, object);
    if (operation.action.startsWith("watch") || (operation.method === "GET" && /\bwatch=(true|1)/.test(usual.path)))
      return observeWatch(this.#observer, name, { path: request.path, changed: [this.#object(2), object] });
    const step: Step = {
      ...request,
      contentType: variant.isApply === true ? "application/apply-patch+yaml" : undefined,
      user: variant.user,
      respond: (webhook, review) =>
        verdictOf({ ...variant, ...(mutation === null ? {} : { mutation }) }, webhook, review),
      hasMessage: operation.action === "connect" && operation.method !== "HEAD",
    };
    const { written } = await this.#observer.step(name, step);
    await this.#restore(written);
  }

  /** Waits for the status that a controller inside kube-apiserver writes, which would conflict with the next request. */
  async #create(object: JsonObject): Promise<void> {
    await this.#observer.create(object);
    const condition = lastConditions[this.#kind.kind];
    if (condition === undefined || !this.#observer.server.isUpstream) return;
    await until("a status", async () => condition.test(JSON.stringify(await this.#get(object))));
  }

  #object(index: number): JsonObject {
    return objectOf(this.#subject, index, this.#observer.namespace);
  }

  #pathOf({ path }: Operation, object: JsonObject): string {
    const root = `/${this.#kind.group === "" ? "api" : "apis"}/${formatApiVersion(this.#kind)}`;
    const values = {
      namespace: this.#observer.namespace,
      resource: this.#kind.resource,
      name: nameIn(object),
      path: "a",
    };
    return root + path.replaceAll(/\{(\w+)\}/g, (_, name: keyof typeof values) => values[name]);
  }

  #queryOf({ path, parameters }: Operation, { query = "", isApply }: Variant): string {
    if (isApply === true) return `fieldManager=applier&${query}`;
    if (!parameters.includes("labelSelector") || /\{namespace\}|\{name\}/.test(path)) return query;
    // Outside its namespace, the scenario must see and delete only its own objects.
    const own = `labelSelector=scenario%3D${this.#observer.namespace}`;
    return query.startsWith("labelSelector=") ? query.replace("labelSelector=", `${own},`) : `${own}&${query}`;
  }

  async #bodyOf(operation: Operation, variant: Variant, object: JsonObject): Promise<JsonObject | undefined> {
    const { body: own, changes } = subresources[subresourceOf(operation)] ?? {};
    const status = this.#kind.kind in lastConditions ? {} : { status: this.#subject.base["status"] };
    const usual = { "metadata.annotations.note": "changed", ...status, ...changes };
    const withChanges = (body: JsonObject): JsonObject => changed(body, variant.changes ?? {});
    switch (operation.action) {
      case "delete":
      case "deletecollection":
        return variant.changes && withChanges({ apiVersion: "v1", kind: "DeleteOptions" });
      case "post":
      case "put":
      case "patch":
        if (own !== undefined) return withChanges({ ...own, metadata: { name: nameIn(object) } });
        if (operation.action === "post") return withChanges(this.#object(3));
        if (operation.action === "patch" || variant.isMissing === true) return withChanges(changed(object, usual));
        return withChanges(changed(await this.#get(object), usual));
      default:
        return undefined;
    }
  }

  #get(object: JsonObject): Promise<JsonObject> {
    return this.#observer.prepare("GET", this.#observer.pathOf(object, nameIn(object)));
  }

  /** Replaces the placeholders that options.ts describes. */
  async #withValues<T>(request: T, object: JsonObject): Promise<T> {
    const { namespace } = this.#observer;
    const collection = `${pathOf({ kind: this.#kind, namespace })}?labelSelector=scenario%3D${namespace}&limit=1`;
    const firstPage = (): Promise<JsonObject> => this.#observer.prepare("GET", collection);
    const values: Record<string, () => Promise<string>> = {
      name: async () => nameIn(object),
      uid: async () => stringAt(await this.#get(object), "metadata", "uid"),
      version: async () => stringAt(await this.#get(object), "metadata", "resourceVersion"),
      revision: async () => stringAt(await firstPage(), "metadata", "resourceVersion"),
      continue: async () => stringAt(await firstPage(), "metadata", "continue"),
      earlier: async () => {
        await this.#observer.remove(this.#object(2));
        const revision = stringAt(await firstPage(), "metadata", "resourceVersion");
        await this.#create(this.#object(2));
        return revision;
      },
    };
    let json = JSON.stringify(request);
    for (const [name, valueOf] of Object.entries(values))
      if (json.includes(`$${name}`)) json = json.replaceAll(`$${name}`, await valueOf());
    return JSON.parse(json) as T;
  }

  async #restore(written: readonly JsonObject[]): Promise<void> {
    for (const object of written) {
      const original = this.#objects.find((each) => nameOf(each) === nameOf(object));
      if (original !== undefined || object["kind"] === this.#kind.kind) await this.#observer.remove(object);
      if (original !== undefined) await this.#create(original);
    }
  }
}
