// An in-memory API server for running control loops in virtual time. It uses the real server's verbs and strategies,
// but does no validation.
import {
  builtinKinds,
  formatApiVersion,
  formatTime,
  jsonEqual,
  keyOf,
  type Kind,
  type KubeObject,
  mergePatch,
  objectKey,
  type ObjectKey,
  type ObjectLike,
  resourceId,
  resources,
  type ResourceType,
  splitKey,
  strategyOf,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient, ApiFailure, ApiOutcome, ApiWatch, ListOptions, WatchEvent } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import {
  checkPreconditions,
  decideDelete,
  finishCreate,
  finishUpdate,
  type Strategy,
  type VerbTarget,
} from "@keelson/rest";

type Row = { readonly type: ResourceType; readonly object: ObjectLike };
type Listener = {
  readonly type: ResourceType;
  readonly options: Selection;
  readonly push: (event: WatchEvent<ObjectLike>) => void;
  readonly end: () => void;
};
type Selection = { readonly namespace?: string | undefined; readonly fieldSelector?: string | undefined };
type Fields = Readonly<Record<string, unknown>>;

export interface MemoryApi extends ApiClient {
  readonly revision: number;
  /** Requests that were served, by verb and resource, e.g. "create pods". */
  readonly served: ReadonlyMap<string, number>;
  /** While set, it can make any request fail or throw. */
  fault: ((verb: string, type: ResourceType) => ApiFailure | Error | undefined) | undefined;
  /**
   * Drops a request's response and returns the delay in ms until it takes effect anyway. Undefined: respond normally.
   */
  lost: ((verb: string, type: ResourceType) => number | undefined) | undefined;
  /** Whether watches begin with a bookmark, which servers of other versions do not send. */
  beginsWithBookmark: boolean;
  /** Cuts every watch. */
  cutWatches(): void;
}

/** Namespaces exist without being created. */
export function createMemoryApi(clock: Clock): MemoryApi {
  return new MemoryApiServer(clock);
}

class MemoryApiServer implements MemoryApi {
  readonly #clock: Clock;
  readonly #rows = new Map<string, Row>();
  readonly #log: {
    readonly type: ResourceType;
    readonly event: WatchEvent<ObjectLike> & { readonly object: ObjectLike };
  }[] = [];
  readonly #listeners = new Set<Listener>();
  readonly served = new Map<string, number>();
  fault: MemoryApi["fault"];
  lost: MemoryApi["lost"];
  beginsWithBookmark = true;
  revision = 1;
  #uids = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async get<T extends ObjectLike>(type: ResourceType<T>, key: ObjectKey): Promise<ApiOutcome<T>> {
    return this.#serve("get", type, () => {
      const row = this.#rows.get(rowId(type, key));
      return row === undefined
        ? refuse(404, "NotFound", `${type.resource} "${key}" not found`)
        : { ok: true, object: row.object as T };
    });
  }

  list: ApiClient["list"] = async <T extends ObjectLike>(type: ResourceType<T>, options: ListOptions<T> = {}) =>
    this.#serve("list", type, () => {
      const items = [...this.#rows.values()]
        .filter((row) => sameType(row.type, type) && selects(options, row.object))
        .map(({ object }) => options.transform?.(object as T) ?? (object as T));
      return { ok: true as const, object: { items, revision: this.revision } };
    });

  create: ApiClient["create"] = async <T extends ObjectLike>(type: ResourceType<T>, object: T) =>
    this.#serve("create", type, () => {
      const strategy = lenientStrategyOf(type);
      const uid = `uid-${++this.#uids}`;
      const drawn = { now: formatTime(this.#clock.wallMs()), uid, suffix: String(this.#uids) };
      const target = targetOf(type, `${object.metadata?.namespace ?? ""}/`);
      const created = finishCreate(whole(object), target, strategy, drawn);
      if (!created.ok) return created;
      const { name = "" } = created.object.metadata;
      if (this.#rows.has(rowId(type, keyOf(created.object))))
        return refuse(409, "AlreadyExists", `${type.resource} "${name}" already exists`);
      return { ok: true as const, object: this.#put(type, created.object, "ADDED") as T };
    });

  createSubresource: ApiClient["createSubresource"] = async (type, key, subresource, body) =>
    this.#serve(`create ${subresource}`, type, () => {
      const row = this.#rows.get(rowId(type, key));
      if (row === undefined) return refuse(404, "NotFound", key);
      if (subresource === "binding") {
        const target = (body as { readonly target?: { readonly name?: string } }).target?.name;
        this.#put(type, { ...row.object, spec: { ...specOf(row.object), nodeName: target } } as ObjectLike, "MODIFIED");
      }
      return { ok: true as const, object: { status: "Success" } as never };
    });

  update: ApiClient["update"] = async <T extends ObjectLike>(
    type: ResourceType<T>,
    object: T,
    options: { readonly subresource?: string | undefined } = {},
  ) =>
    this.#serve(
      "update",
      type,
      () => this.#change(type, keyOf(object), () => object, options.subresource) as ApiOutcome<T>,
    );

  patch: ApiClient["patch"] = async <T extends ObjectLike>(
    type: ResourceType<T>,
    key: ObjectKey,
    patch: unknown,
    options: { readonly subresource?: string | undefined },
  ) =>
    this.#serve(
      "patch",
      type,
      () =>
        this.#change(
          type,
          key,
          (present) => mergePatch(present, patch) as ObjectLike,
          options.subresource,
        ) as ApiOutcome<T>,
    );

  delete: ApiClient["delete"] = async (type, key, options = {}) =>
    this.#serve("delete", type, () => {
      const row = this.#rows.get(rowId(type, key));
      if (row === undefined) return refuse(404, "NotFound", `${type.resource} "${key}" not found`);
      const { uid = "", resourceVersion = "", propagation, gracePeriodSeconds } = options;
      const decision = decideDelete(
        whole(row.object),
        targetOf(type, key),
        {
          dryRun: false,
          preconditions: { uid, resourceVersion },
          propagationPolicy: propagation,
          gracePeriodSeconds,
        },
        this.#clock.wallMs(),
      );
      if (decision.kind === "refuse") return { ok: false, status: decision.status };
      if (decision.kind === "pending") return { ok: true as const, object: decision.object as unknown };
      if (decision.kind === "remove")
        return { ok: true as const, object: this.#remove(type, decision.object) as unknown };
      return { ok: true as const, object: this.#put(type, decision.object, "MODIFIED") as unknown };
    });

  deleteCollection: ApiClient["deleteCollection"] = async (type, namespace) => {
    const keys = [...this.#rows.values()]
      .filter((row) => sameType(row.type, type) && row.object.metadata?.namespace === namespace)
      .map(({ object }) => object);
    for (const object of keys) await this.delete(type, keyOf(object));
    return { ok: true, object: keys };
  };

  watch: ApiClient["watch"] = async <T extends ObjectLike>(
    type: ResourceType<T>,
    options: Selection & { readonly revision?: number | undefined },
  ) =>
    this.#serve("watch", type, () => ({
      ok: true as const,
      object: this.#openWatch(type, options) as unknown as ApiWatch<T>,
    }));

  /** Serves only the paths of single objects of built-in kinds. */
  read: ApiClient["read"] = async (path) => {
    const [, namespace, resource, name = ""] = /(?:\/namespaces\/([^/]+))?\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
    const type = Object.values<ResourceType>(resources).find((one) => one.resource === resource);
    return type === undefined ? refuse(404, "NotFound", "not served") : this.get(type, objectKey(namespace, name));
  };

  close(): void {
    this.cutWatches();
  }

  cutWatches(): void {
    for (const listener of [...this.#listeners]) listener.end();
  }

  #serve<T>(verb: string, type: ResourceType, body: () => ApiOutcome<T>): ApiOutcome<T> {
    const fault = this.fault?.(verb, type);
    if (fault instanceof Error) throw fault;
    if (fault !== undefined) return { ok: false, status: fault };
    const lateMs = this.lost?.(verb, type);
    if (lateMs !== undefined) {
      this.#clock.after(lateMs, body);
      throw new AppError("api.unreachable", `${verb} ${type.resource}: the answer was lost`);
    }
    const name = `${verb} ${resourceId(type)}`;
    this.served.set(name, (this.served.get(name) ?? 0) + 1);
    return body();
  }

  #change(
    type: ResourceType,
    key: ObjectKey,
    next: (present: ObjectLike) => ObjectLike,
    subresource = "",
  ): ApiOutcome<ObjectLike> {
    const row = this.#rows.get(rowId(type, key));
    if (row === undefined) return refuse(404, "NotFound", `${type.resource} "${key}" not found`);
    const present = whole(row.object);
    const [target, strategy] = [{ ...targetOf(type, key), subresource }, lenientStrategyOf(type)];
    const wanted = whole(next(present));
    const conflict = checkPreconditions(wanted, present, target, strategy);
    if (conflict !== undefined) return { ok: false, status: conflict };
    const updated = finishUpdate(wanted, present, target, strategy);
    if (!updated.ok) return updated;
    if (updated.finished) return { ok: true, object: this.#remove(type, updated.object) };
    if (jsonEqual(updated.object, present)) return { ok: true, object: present };
    return { ok: true, object: this.#put(type, updated.object, "MODIFIED") };
  }

  #put(type: ResourceType, object: ObjectLike, event: "ADDED" | "MODIFIED"): ObjectLike {
    const stored = {
      ...object,
      apiVersion: formatApiVersion(type),
      kind: type.kind,
      metadata: { ...object.metadata, resourceVersion: String(++this.revision) },
    };
    this.#rows.set(rowId(type, keyOf(stored)), { type, object: stored });
    this.#tell(type, { type: event, object: stored, revision: this.revision });
    return stored;
  }

  #remove(type: ResourceType, object: ObjectLike): ObjectLike {
    this.#rows.delete(rowId(type, keyOf(object)));
    const last = { ...object, metadata: { ...object.metadata, resourceVersion: String(++this.revision) } };
    this.#tell(type, { type: "DELETED", object: last, revision: this.revision });
    return last;
  }

  #tell(type: ResourceType, event: WatchEvent<ObjectLike> & { readonly object: ObjectLike }): void {
    this.#log.push({ type, event });
    for (const listener of [...this.#listeners])
      if (sameType(listener.type, type) && selects(listener.options, event.object)) listener.push(event);
  }

  #openWatch(
    type: ResourceType,
    options: Selection & { readonly revision?: number | undefined },
  ): ApiWatch<ObjectLike> {
    const queue: WatchEvent<ObjectLike>[] = [];
    let wake: (() => void) | undefined;
    let ended = false;
    const listener: Listener = {
      type,
      options,
      // Delivered a moment later, as over a network.
      push: (event) =>
        void this.#clock.after(1, () => {
          queue.push(event);
          wake?.();
        }),
      end: () => {
        ended = true;
        this.#listeners.delete(listener);
        wake?.();
      },
    };
    for (const { type: logged, event } of this.#log) {
      if (
        sameType(logged, type) &&
        selects(options, event.object) &&
        "revision" in event &&
        event.revision > (options.revision ?? 0)
      )
        listener.push(event);
    }
    if (this.beginsWithBookmark) listener.push({ type: "BOOKMARK", revision: this.revision });
    this.#listeners.add(listener);
    return {
      cancel: listener.end,
      events: {
        async *[Symbol.asyncIterator]() {
          while (!ended) {
            const event = queue.shift();
            if (event !== undefined) yield event;
            else await new Promise<void>((resolve) => (wake = resolve));
          }
        },
      },
    };
  }
}

/** The real server's rules without validation, so tests set only the fields they care about, including status. */
function lenientStrategyOf(type: ResourceType): Strategy {
  const strategy = strategyOf(kindOf(type));
  return {
    ...strategy,
    prepareForCreate: (object) => (object["status"] === undefined ? strategy.prepareForCreate(object) : object),
    validateCreate: () => [],
    validateUpdate: () => [],
  };
}

/** Any other type is treated as a custom resource whose definition exists. */
function kindOf(type: ResourceType): Kind {
  const { group, version, resource, kind } = type;
  const custom: Omit<Kind, keyof ResourceType> = {
    listKind: `${kind}List`,
    singular: kind.toLowerCase(),
    shortNames: [],
    categories: [],
    verbs: [],
    subresources: [],
    definition: undefined,
    keyPrefix: `/registry/${group}/${resource}`,
  };
  return builtinKinds.byResource(group, version, resource) ?? { ...type, ...custom };
}

function targetOf(type: ResourceType, key: ObjectKey): VerbTarget {
  const { namespace, name } = splitKey(key);
  return { kind: kindOf(type), namespace, name };
}

function whole(object: ObjectLike): KubeObject {
  return { ...object, metadata: { ...object.metadata } } as KubeObject;
}

function rowId(type: ResourceType, key: ObjectKey): string {
  return `${resourceId(type)}|${key}`;
}

function sameType(a: ResourceType, b: ResourceType): boolean {
  return resourceId(a) === resourceId(b);
}

function specOf(object: ObjectLike): Fields {
  return ((object as Fields)["spec"] ?? {}) as Fields;
}

function selects(options: Selection, object: ObjectLike): boolean {
  if (options.namespace !== undefined && options.namespace !== "" && object.metadata?.namespace !== options.namespace)
    return false;
  const nodeName = /^spec\.nodeName=([^,]*)$/.exec(options.fieldSelector ?? "")?.[1];
  if (nodeName !== undefined) return nodeName === specOf(object)["nodeName"];
  const name = /^metadata\.name=(.*)$/.exec(options.fieldSelector ?? "")?.[1];
  return name === undefined || name === splitKey(keyOf(object)).name;
}

function refuse(code: number, reason: string, message: string): { readonly ok: false; readonly status: ApiFailure } {
  return { ok: false, status: { code, reason, message } };
}
