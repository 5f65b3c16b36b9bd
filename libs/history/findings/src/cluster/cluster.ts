// The rules' only way to the input. It tells an object that does not exist from one that was not read, and remembers
// every read that it could not answer, so that a rule cannot turn a blind spot into an all-clear.
import {
  builtinKinds,
  controllerReference,
  isStored,
  type JsonObject,
  parseApiVersion,
  pathSegmentProblems,
  textAt,
} from "@keelson/api";
import type { Unknown } from "../finding.ts";
import type { Input, Log, Read, ServedKind, Unreadable } from "../input.ts";
import { ownerDepthMax } from "../limits.ts";
import { builtinRef, displayName, type Found, type ObjectRef, refKey, resourceName } from "./object-ref.ts";

type Collection = { readonly all: Found[]; readonly byNamespace: Map<string, Map<string, Found>> };

/** An index of the input, for one run of the rules. */
export class Cluster {
  readonly nowMs: number;
  /** The reads that the rules wanted and that nobody has tried. */
  readonly missed = new Map<string, Read>();
  /** The reads that the rules wanted and that had failed. */
  readonly refused = new Set<Unreadable>();
  /** What the rules left out because of a limit. */
  readonly limitsReached = new Map<string, Unknown>();
  readonly #input: Input;
  readonly #collections = new Map<string, Collection>();
  readonly #reads: ReadonlySet<string>;
  readonly #unreadable: ReadonlyMap<string, Unreadable>;
  readonly #failedResources: ReadonlySet<string>;
  readonly #logs: ReadonlyMap<string, readonly Log[]>;
  readonly #cache = new Map<unknown, Map<string, unknown>>();

  constructor(input: Input) {
    this.#input = input;
    this.nowMs = input.nowMs;
    this.#reads = new Set(input.reads === "everything" ? [] : input.reads.map(readKey));
    this.#unreadable = new Map((input.unreadable ?? []).map((one) => [readKey(one.read), one]));
    this.#failedResources = new Set(input.unreadable?.map(({ read }) => resourceName(read)));
    this.#logs = Map.groupBy(input.logs ?? [], ({ namespace, pod }) => `${namespace}/${pod}`);
    for (const found of input.objects) this.#add(found);
  }

  #add(found: Found): void {
    const { namespace, name } = found.ref;
    const resource = resourceName(found.ref);
    let collection = this.#collections.get(resource);
    if (collection === undefined) {
      collection = { all: [], byNamespace: new Map() };
      this.#collections.set(resource, collection);
    }
    let named = collection.byNamespace.get(namespace);
    if (named === undefined) {
      named = new Map();
      collection.byNamespace.set(namespace, named);
    }
    if (named.has(name)) return;
    named.set(name, found);
    collection.all.push(found);
  }

  /** The object, or undefined if it does not exist or was not read. `isMissing` tells the two apart. */
  get(ref: ObjectRef): Found | undefined {
    const found = this.peek(ref);
    if (found === undefined && ref.name !== "") this.covers(ref);
    return found;
  }

  /** The object if it is at hand. Unlike `get`, this asks for no read. */
  peek(ref: ObjectRef): Found | undefined {
    return this.#collections.get(resourceName(ref))?.byNamespace.get(ref.namespace)?.get(ref.name);
  }

  /** Whether the object is known not to exist. */
  isMissing(ref: ObjectRef): boolean {
    return ref.name !== "" && this.peek(ref) === undefined && this.covers(ref);
  }

  /** The objects of a resource in a namespace, or with "" in all. `isListed` says whether these are all of them. */
  list(resource: string, namespace: string, namePrefix = ""): readonly Found[] {
    this.isListed(resource, namespace, namePrefix);
    const all = this.atHand(resource, namespace);
    return namePrefix === "" ? all : all.filter(({ ref }) => ref.name.startsWith(namePrefix));
  }

  /** The objects of a resource that are at hand. Unlike `list`, this asks for no read. */
  atHand(resource: string, namespace: string): readonly Found[] {
    const collection = this.#collections.get(resource);
    if (collection === undefined) return [];
    if (namespace === "" || collection.byNamespace.has("")) return collection.all;
    return this.once(collection, namespace, () => [...(collection.byNamespace.get(namespace)?.values() ?? [])]);
  }

  /** The names of the resources of which objects are at hand. */
  resources(): readonly string[] {
    return [...this.#collections.keys()];
  }

  /** Whether `list` returns all that exist. A rule that concludes something from an absence must ask this. */
  isListed(resource: string, namespace: string, namePrefix = ""): boolean {
    if (this.#isWhole(resource)) return true;
    const ref = builtinRef(resource, namespace, "");
    return this.covers(namePrefix === "" ? ref : { ...ref, namePrefix });
  }

  /** Whether the input has the answer to a read. If not, the read is remembered as missed or refused. */
  covers(read: Read): boolean {
    const resource = resourceName(read);
    if (this.#isWhole(resource)) return true;
    // Names also come from logs and from custom resources. No object has one that would change the path of a request.
    if ([read.namespace, read.name].some((name) => pathSegmentProblems(name).length > 0)) return true;
    const keys = [readKey(read), `${resource}/${read.namespace}//`, `${resource}///`];
    if (keys.some((key) => this.#reads.has(key))) return true;
    const isEverything = this.#input.reads === "everything";
    // RBAC can deny a cluster-wide list and allow a namespaced one, so only a failure in the same namespace is final.
    const failures = keys.slice(0, isEverything ? 3 : 2).flatMap((key) => this.#unreadable.get(key) ?? []);
    const [failure] = failures;
    if (failure !== undefined) this.refused.add(failure);
    else if (isEverything) return true;
    else this.missed.set(readKey(read), read);
    return false;
  }

  /** Whether every read of a resource has its answer, which spares the rules' most frequent question any further work. */
  #isWhole(resource: string): boolean {
    return this.#input.reads === "everything" && !this.#failedResources.has(resource);
  }

  /** Whether the read of exactly this object failed, so that what is at hand may be only its metadata. */
  isPartial(ref: ObjectRef): boolean {
    const failure = this.#unreadable.get(readKey(ref));
    if (failure !== undefined) this.refused.add(failure);
    return failure !== undefined;
  }

  /** Whether a read that would have returned the object has failed. */
  isRefused(ref: ObjectRef): boolean {
    return !this.covers(ref) && this.#failedResources.has(resourceName(ref));
  }

  /** Whether the caller knows that this Service once existed. */
  wasKnown(service: ObjectRef): boolean {
    return this.once(Cluster, "known", () => new Set(this.#input.knownServices?.map(refKey))).has(refKey(service));
  }

  /** The logs of a pod that were given. */
  logsOf({ namespace, name }: ObjectRef): readonly Log[] {
    return this.#logs.size === 0 ? [] : (this.#logs.get(`${namespace}/${name}`) ?? []);
  }

  /** The served kinds. */
  get kinds(): readonly ServedKind[] {
    return this.once(Cluster, "kinds", () => {
      const definitions = this.atHand("customresourcedefinitions.apiextensions.k8s.io", "");
      const defined = definitions.map(({ object }) => kindDefinedBy(object));
      return this.#input.kinds ?? [...builtinKinds.all.filter(isStored), ...defined];
    });
  }

  /** Records that a limit has kept something from being checked. */
  reachLimit(ref: ObjectRef, text: string): void {
    this.limitsReached.set(`${refKey(ref)} ${text}`, { reason: "NotRead", ref, text });
  }

  /** The reads that the rules wanted and did not get, each as a statement of what is not known. */
  unread(): readonly Unknown[] {
    const unknown = (reason: Unknown["reason"], { group, resource, namespace, name }: Read, rest: string): Unknown => {
      const ref = { group, resource, namespace, name };
      const what = name === "" ? resourceName(ref) : displayName(ref);
      return { reason, ref, text: `${what}${namespace === "" ? "" : ` in ${namespace}`} ${rest}` };
    };
    const all = [
      ...[...this.refused].map(({ read, reason }) => unknown("Unreadable", read, `could not be read: ${reason}`)),
      ...[...this.missed.values()].map((read) =>
        unknown("NotRead", read, `${read.name === "" ? "were" : "was"} not read`),
      ),
    ];
    return [...new Map(all.map((one) => [refKey(one.ref), one])).values()];
  }

  /** The reference to an object that is named by its kind. It is undefined if the kind is not served. */
  refOfKind({ group, kind, namespace, name }: Omit<ObjectRef, "resource"> & { kind: string }): ObjectRef | undefined {
    const served = this.once(Cluster, `kind ${group}/${kind}`, () =>
      this.kinds.find((one) => one.group === group && one.kind === kind),
    );
    return served && { group, resource: served.resource, namespace: served.namespaced ? namespace : "", name };
  }

  /** The object that controls this one. */
  controllerOf({ ref: { namespace }, object }: Found): Found | undefined {
    const owner = controllerReference(object);
    if (owner === undefined) return undefined;
    // The pods of a workload mostly share one reference, as an object.
    return this.once(owner, namespace, () => {
      // The workloads of old clusters name their owners in the group `extensions`.
      const group = parseApiVersion(textAt(owner, "apiVersion"))?.group.replace(/^extensions$/, "apps") ?? "";
      const ownerRef = this.refOfKind({ group, kind: textAt(owner, "kind"), namespace, name: textAt(owner, "name") });
      return ownerRef && this.get(ownerRef);
    });
  }

  /** The topmost built-in workload that controls the object, or the object itself. */
  workloadOf(found: Found): Found {
    let top = found;
    for (let depth = 0; depth < ownerDepthMax; depth++) {
      const owner = hasWorkloadOwner(top.object) ? this.controllerOf(top) : undefined;
      if (owner === undefined) break;
      top = owner;
    }
    return top;
  }

  /** Computes a value once in a run. `topic` is usually the calling function, and keeps callers' keys apart. */
  once<T>(topic: unknown, key: string, compute: () => T): T {
    let values = this.#cache.get(topic);
    if (values === undefined) {
      values = new Map();
      this.#cache.set(topic, values);
    }
    const known = values.get(key);
    if (known !== undefined || values.has(key)) return known as T;
    const value = compute();
    values.set(key, value);
    return value;
  }
}

/** Whether a built-in workload controls the object. A static pod's controller is its node. */
export function hasWorkloadOwner(object: JsonObject): boolean {
  const owner = controllerReference(object);
  return (
    /^(?:apps|batch|extensions)\//.test(textAt(owner, "apiVersion")) ||
    textAt(owner, "kind") === "ReplicationController"
  );
}

function readKey(read: Read): string {
  return `${refKey(read)}/${read.namePrefix ?? ""}`;
}

function kindDefinedBy(definition: JsonObject): ServedKind {
  return {
    group: textAt(definition, "spec", "group"),
    resource: textAt(definition, "spec", "names", "plural"),
    kind: textAt(definition, "spec", "names", "kind"),
    namespaced: textAt(definition, "spec", "scope") === "Namespaced",
  };
}
