// Reads objects for the model, with whatever rights the caller has. Objects are stripped page by page, so the values of
// Secrets are never kept. Every read ends up among those that succeeded or among the unreadable ones.
import { formatApiVersion, type JsonObject, objectsAt, textAt } from "@keelson/api";
import { collectionPath, inParallel, type Query, withQuery } from "@keelson/control";
import { type Found, type Input, type Read, strip, type Unreadable } from "@keelson/findings";
import { resourceName } from "@keelson/history";
import { combineReads, isList } from "./combine-reads.ts";
import type { DiscoveredKind, Served } from "./discovery.ts";
import * as limits from "./limits.ts";
import type { Failure, Requests } from "./requests.ts";
import { type SavedState, whyUnreadable } from "./saved-state.ts";

/** The reason of a read that RBAC does not allow. */
export const forbidden = "forbidden";

const largeResources: ReadonlySet<string> = new Set([
  "secrets",
  "configmaps",
  "customresourcedefinitions.apiextensions.k8s.io",
]);
const helmRelease = "helm.sh/release.v1";
const metadataOnly = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

/** Collects the input of the model. */
export class ClusterReader {
  readonly #requests: Requests;
  readonly #served: Served;
  readonly #saved: SavedState | undefined;
  readonly #endMs: number;
  readonly #objects = new Map<string, Found>();
  readonly #reads = new Map<string, Read>();
  readonly #unreadable = new Map<string, Unreadable>();
  /** The pods of a workload share one copy of their containers, volumes and labels. */
  readonly #shared: Parameters<typeof strip>[2] = new Map();
  /** For each resource, its forbidden reads. It is -Infinity once a read was allowed. */
  readonly #forbiddenCounts = new Map<string, number>();

  /** Without `saved` it reads the present. */
  constructor(requests: Requests, served: Served, saved: SavedState | undefined) {
    this.#requests = requests;
    this.#served = served;
    this.#saved = saved;
    this.#endMs = requests.clock.monoMs() + limits.readingMsMax;
  }

  /** What has been read so far. */
  get input(): Omit<Input, "nowMs"> & { readonly unreadable: readonly Unreadable[] } {
    const { kinds } = this.#served;
    const unreadable = [...this.#unreadable.values()];
    return { objects: [...this.#objects.values()], reads: [...this.#reads.values()], unreadable, kinds };
  }

  /** The object as it was read, if it was. */
  objectOf(ref: Read): JsonObject | undefined {
    return this.#objects.get(keyOf(ref))?.object;
  }

  /** Replaces objects that were read with edited copies. */
  replace(objects: readonly Found[]): void {
    for (const found of objects) this.#objects.set(keyOf(found.ref), found);
  }

  /** Whether exactly this read was made, with or without success. */
  hasTried(read: Read): boolean {
    return this.#reads.has(keyOf(read)) || this.#unreadable.has(keyOf(read));
  }

  /** Whether a get of this object was made, and found nothing. */
  isMissing(ref: Read): boolean {
    return this.#reads.has(keyOf(ref)) && !this.#objects.has(keyOf(ref));
  }

  /** The reason why exactly this read failed, if it did. */
  failureOf(read: Read): string | undefined {
    return this.#unreadable.get(keyOf(read))?.reason;
  }

  /** Makes these reads, or wider ones that cover them. If a wider one fails, a second call makes the narrow ones. */
  async read(wanted: readonly Read[]): Promise<void> {
    const reads = combineReads(wanted, (list) => this.failureOf(list) !== undefined);
    // The past has no get, so there each read is a list.
    const getsAtOnce = this.#saved?.revision === undefined ? limits.getsAtOnce : limits.listsAtOnce;
    await inParallel(reads.filter(isList), (read) => this.#readOne(read), limits.listsAtOnce);
    const gets = reads.filter((read) => !isList(read));
    await inParallel(gets, (read) => this.#readOne(read), getsAtOnce);
  }

  async #readOne(read: Read): Promise<void> {
    const reason = (this.#saved && whyUnreadable(this.#saved, read)) ?? (await this.#whyFailed(read));
    if (reason === undefined) this.#reads.set(keyOf(read), read);
    else this.#unreadable.set(keyOf(read), { read, reason });
  }

  /** Makes the read, and returns undefined if it succeeds. A kind that is not served has no objects. */
  async #whyFailed(read: Read): Promise<string | undefined> {
    const kind = this.#served.kinds.find(({ group, resource }) => group === read.group && resource === read.resource);
    if (kind === undefined)
      return this.#served.unavailable.includes(read.group) ? "its API does not answer" : undefined;
    const forbiddenCount = (): number => this.#forbiddenCounts.get(resourceName(read)) ?? 0;
    if (forbiddenCount() >= limits.forbiddenReadsMax) return forbidden;
    const failure = await this.#fetch(kind, read);
    if (failure === undefined || failure.status === 403)
      this.#forbiddenCounts.set(resourceName(read), failure === undefined ? -Infinity : forbiddenCount() + 1);
    return failure?.status === 403 ? forbidden : failure?.message;
  }

  async #fetch(kind: DiscoveredKind, { namespace, name }: Read): Promise<Failure | undefined> {
    const path = collectionPath(kind, namespace);
    // Names come from other objects' fields. One that no object can have would lead out of the path.
    if ([name, namespace].some((word) => /^\.\.?$|[/%]/.test(word))) return undefined;
    if (name !== "" && this.#saved?.revision === undefined)
      return this.#get(kind, `${path}/${encodeURIComponent(name)}`);
    if (name !== "")
      return this.#list(kind, { path, fieldSelector: `metadata.name=${name.replaceAll(/[\\,=]/g, "\\$&")}` });
    if (resourceName(kind) !== "secrets") return this.#list(kind, { path });
    // Helm's releases are most of the bytes in a cluster's Secrets, and only their labels matter.
    return (
      (await this.#list(kind, { path, fieldSelector: `type!=${helmRelease}` })) ??
      (await this.#list(kind, { path, fieldSelector: `type=${helmRelease}`, accept: metadataOnly }))
    );
  }

  async #get(kind: DiscoveredKind, path: string): Promise<Failure | undefined> {
    const answer = this.#ifOutOfTime() ?? (await this.#requests.json(path));
    if (!answer.ok) return answer.status === 404 ? undefined : answer;
    if (textAt(answer.body, "metadata", "name") === "") return cutShort("the answer is not an object");
    this.#keep(kind, answer.body);
    return undefined;
  }

  async #list(
    kind: DiscoveredKind,
    {
      path,
      fieldSelector,
      accept,
    }: { readonly path: string; readonly fieldSelector?: string; readonly accept?: string },
  ): Promise<Failure | undefined> {
    const revision = this.#saved?.revision;
    const isLarge = largeResources.has(resourceName(kind)) && accept === undefined;
    const limit = isLarge ? limits.largePageObjects : limits.pageObjects;
    let position: Query = revision === undefined ? {} : { resourceVersion: revision, resourceVersionMatch: "Exact" };
    for (let count = 0; count < limits.listObjectsMax;) {
      const target = withQuery(path, { limit, fieldSelector, ...position });
      const answer = this.#ifOutOfTime() ?? (await this.#requests.json(target, { accept }));
      if (!answer.ok) return answer;
      // What a proxy answers in the server's place must not pass for an empty list.
      if (!textAt(answer.body, "kind").endsWith("List")) return cutShort("the answer is not a list");
      const items = objectsAt(answer.body, "items");
      for (const item of items) this.#keep(kind, accept === undefined ? item : { ...item, type: helmRelease });
      // An empty page counts as a full one, so that a server cannot send them for ever.
      count += items.length || limit;
      const token = textAt(answer.body, "metadata", "continue");
      if (token === "") return undefined;
      position = { continue: token };
    }
    return cutShort(`there are more than ${limits.listObjectsMax}`);
  }

  #ifOutOfTime(): Failure | undefined {
    if (this.#requests.clock.monoMs() < this.#endMs) return undefined;
    return cutShort(`reading the cluster took more than ${limits.readingMsMax / 1000} s`);
  }

  #keep(type: DiscoveredKind, item: JsonObject): void {
    const { group, resource, kind } = type;
    const namespace = textAt(item, "metadata", "namespace");
    const ref = { group, resource, namespace, name: textAt(item, "metadata", "name") };
    const object = strip(ref, { ...item, apiVersion: formatApiVersion(type), kind }, this.#shared);
    this.#objects.set(keyOf(ref), { ref, object });
  }
}

function cutShort(message: string): Failure {
  return { ok: false, status: 0, message };
}

function keyOf(read: Read): string {
  return `${resourceName(read)}/${read.namespace}/${read.name}`;
}
