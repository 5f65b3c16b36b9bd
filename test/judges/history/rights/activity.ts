// The objects of a run and the writes to them. Names come from small pools, so that objects are created again and refer
// to each other.
import { type JsonObject, listAt, textAt } from "@keelson/api";
import type { HttpHeaders } from "@keelson/ports";
import { apiVersionOf, pathOf, type Resource, resourceNamed, resources } from "./resources.ts";
import type { Caller, World } from "./world.ts";

export type Target = { readonly resource: Resource; readonly namespace: string; readonly name: string };

export type Writer = { readonly user: Caller; readonly headers: HttpHeaders };

export type Details = {
  readonly labels?: object;
  readonly annotations?: object;
  readonly owner?: Target | undefined;
  /** They replace the random ones. */
  readonly fields?: object;
};

const namesPerResource = 2;

export class Activity {
  readonly namespaces: readonly string[];
  readonly written: (Target & { readonly revision: number; readonly author: string })[] = [];
  readonly #world: World;
  readonly #names = new Map<string, readonly string[]>();
  /** By path. */
  readonly #live = new Map<string, Target & { readonly object: JsonObject }>();

  constructor(world: World) {
    this.#world = world;
    this.namespaces = [world.markers.next("name"), world.markers.next("name")];
  }

  namesOf(resource: string, within: string): readonly string[] {
    const key = `${resource}/${resourceNamed(resource).isNamespaced ? within : ""}`;
    const names =
      this.#names.get(key) ?? Array.from({ length: namesPerResource }, () => this.#world.markers.next("name"));
    this.#names.set(key, names);
    return names;
  }

  /** Its object may not exist, and may never have. */
  anyTarget(wanted?: string, within = this.#world.prng.pick(this.namespaces)): Target {
    const { prng } = this.#world;
    const resource = wanted === undefined ? prng.pick(resources) : resourceNamed(wanted);
    const namespace = resource.isNamespaced ? within : "";
    return { resource, namespace, name: prng.pick(this.namesOf(resource.resource, namespace)) };
  }

  /** Undefined if it does not exist. */
  objectOf(target: Target): JsonObject | undefined {
    return this.#live.get(locate(target))?.object;
  }

  contentsOf(namespace: string): readonly Target[] {
    return [...this.#live.values()].filter((target) => target.namespace === namespace);
  }

  /** It replaces an object of that name. */
  async create(writer: Writer, target: Target, { labels, annotations, owner, fields }: Details = {}): Promise<void> {
    const { prng, markers } = this.#world;
    const { resource, namespace, name } = target;
    if (this.objectOf(target) !== undefined) await this.delete(writer, target);
    const body = { ...this.#bodyOf(target), ...fields };
    const applied = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(body) };
    const metadata = {
      name,
      labels: { app: "web", own: markers.next("value"), ...labels },
      annotations: { ...(prng.chance(0.3) && applied), ...annotations },
      ...(owner && { ownerReferences: [this.#referenceTo(owner)] }),
    };
    const object = { apiVersion: apiVersionOf(resource), kind: resource.kind, metadata, ...body };
    if (this.written.some((one) => locate(one) === locate(target))) this.#world.count("objects created again");
    this.#record(writer, target, await this.send(writer, "POST", pathOf(resource, namespace), object));
  }

  /** Gives it new values. */
  change(writer: Writer, target: Target): Promise<void> {
    const metadata = { labels: { own: this.#world.markers.next("value") } };
    return this.patch(writer, target, { metadata, ...(target.resource.isMutable && this.#bodyOf(target)) });
  }

  async patch(writer: Writer, target: Target, patch: object): Promise<void> {
    const isStatus = Object.keys(patch).join() === "status";
    this.#record(writer, target, await this.send(writer, "PATCH", locate(target) + (isStatus ? "/status" : ""), patch));
  }

  async delete(writer: Writer, target: Target): Promise<void> {
    const hasFinalizers = listAt(this.objectOf(target), "metadata", "finalizers").length > 0;
    this.#record(writer, target, await this.send(writer, "DELETE", `${locate(target)}?gracePeriodSeconds=0`));
    if (hasFinalizers) await this.patch(writer, target, { metadata: { finalizers: null } });
    this.#live.delete(locate(target));
    this.#world.count("objects deleted");
  }

  /** Throws unless it succeeds. */
  async send({ user, headers }: Writer, method: string, path: string, body?: object): Promise<JsonObject> {
    const type = method === "PATCH" ? { "content-type": "application/merge-patch+json" } : {};
    const answer = await this.#world.send({ method, path, body, user, headers: { ...headers, ...type } });
    if (answer.code >= 300) throw new Error(`${method} ${path}: ${answer.text()}`);
    return answer.json() as JsonObject;
  }

  #bodyOf({ resource, namespace }: Target): object {
    const { prng, markers } = this.#world;
    const nameOf = (other: string, within = namespace): string => prng.pick(this.namesOf(other, within));
    return resource.body({ prng, markers, namespace, anyNamespace: prng.pick(this.namespaces), nameOf });
  }

  #referenceTo(owner: Target): object {
    const uid = textAt(this.objectOf(owner), "metadata", "uid");
    const { resource, name } = owner;
    return { apiVersion: apiVersionOf(resource), kind: resource.kind, name, uid, controller: true };
  }

  #record({ user }: Writer, { resource, namespace, name }: Target, object: JsonObject): void {
    const target = { resource, namespace, name };
    this.#live.set(locate(target), { ...target, object });
    this.written.push({ ...target, revision: this.#world.revision, author: user.commonName });
  }
}

function locate({ resource, namespace, name }: Target): string {
  return pathOf(resource, namespace, name);
}
