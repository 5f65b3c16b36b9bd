// The present objects of the copy and every change to them. Informers list and watch here, which spares encoding each
// object for a reader in the same process.
import { keyOf, type KubeObject, type ObjectLike, type ResourceType } from "@keelson/api";
import type { ApiClient, followWatch } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import type { StoredChange } from "@keelson/service-apiserver";
import { groupOf } from "../cluster/snapshot.ts";
import { watchDelayMs } from "../limits.ts";

type Resource = { readonly objects: Map<string, KubeObject>; readonly changes: StoredChange[] };

/** The objects at one moment. */
export class State {
  readonly #objects: ReadonlyMap<string, ReadonlyMap<string, KubeObject>>;

  constructor(objects: ReadonlyMap<string, ReadonlyMap<string, KubeObject>>) {
    this.#objects = objects;
  }

  /** By key. */
  of<T extends ObjectLike = KubeObject>(
    type: Pick<ResourceType<T>, "group" | "kind"> | ResourceType<T>,
  ): ReadonlyMap<string, T & KubeObject> {
    return (this.#objects.get(`${type.group}/${type.kind}`) ?? new Map()) as ReadonlyMap<string, T & KubeObject>;
  }
}

export class ObjectLog {
  revision = 1;
  /** When a pod last changed, or any object came or went. Other updates can go on for ever, as retries do. */
  activeMs = 0;
  readonly #clock: Clock;
  /** By group and kind. */
  readonly #resources = new Map<string, Resource>();
  readonly #byKind = new Map<string, { readonly apiVersion: string; readonly resource: Resource }>();
  readonly #followers = new Set<() => void>();
  #isDelivering = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(change: StoredChange): void {
    const { type, object, revision } = change;
    const { objects, changes } = this.#resourceOf(object);
    if (type === "DELETED") objects.delete(keyOf(object));
    else objects.set(keyOf(object), object);
    changes.push(change);
    this.revision = revision;
    if (type !== "MODIFIED" || object.kind === "Pod") this.activeMs = this.#clock.monoMs();
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    this.#clock.after(watchDelayMs, () => {
      this.#isDelivering = false;
      for (const deliver of this.#followers) deliver();
    });
  }

  /** By key. Unlike a state, it goes on changing. */
  current(type: Pick<ResourceType, "group" | "kind">): ReadonlyMap<string, KubeObject> {
    return this.#resource(type).objects;
  }

  state(): State {
    return new State(new Map([...this.#resources].map(([id, { objects }]) => [id, new Map(objects)])));
  }

  /** For callers without selectors. */
  readonly list: ApiClient["list"] = async <T extends ObjectLike>(
    type: ResourceType<T>,
    { namespace }: { readonly namespace?: string | undefined } = {},
  ) => {
    const all = [...this.#resource(type).objects.values()] as unknown as T[];
    const items = namespace === undefined ? all : all.filter(({ metadata }) => metadata?.namespace === namespace);
    return { ok: true, object: { items, revision: this.revision } };
  };

  /** Each delivery is one synchronous step, so that a controller plans once for all of its changes. */
  readonly follow: typeof followWatch = (_world, { type, after }, sink) => {
    const { changes } = this.#resource(type);
    let next = changes.findLastIndex(({ revision }) => revision <= after) + 1;
    const deliver = (): void => {
      for (; next < changes.length; next++) {
        const { type: event, object, revision } = changes[next] as StoredChange;
        if (event === "DELETED") sink.delete(keyOf(object), object as never, revision);
        else sink.put(keyOf(object), object as never, revision);
      }
      sink.progress(this.revision);
    };
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const close = (): void => {
      this.#followers.delete(deliver);
      resolve();
    };
    this.#followers.add(deliver);
    deliver();
    return { close, ended, want: () => undefined };
  };

  /** Every write asks this, so the answer is kept. Two groups may have a kind of the same name. */
  #resourceOf({ apiVersion = "", kind = "" }: KubeObject): Resource {
    let known = this.#byKind.get(kind);
    if (known?.apiVersion !== apiVersion) {
      known = { apiVersion, resource: this.#resource({ group: groupOf(apiVersion), kind }) };
      this.#byKind.set(kind, known);
    }
    return known.resource;
  }

  #resource({ group, kind }: Pick<ResourceType, "group" | "kind">): Resource {
    const id = `${group}/${kind}`;
    const resource = this.#resources.get(id) ?? { objects: new Map(), changes: [] };
    this.#resources.set(id, resource);
    return resource;
  }
}
