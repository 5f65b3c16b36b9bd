// Caches the ConfigMaps and Secrets that this node's pods use. Each is read when a pod starts, then watched
// individually while it is in use, because a node may not list the others. Immutable ones are not watched.
import { resources, type ConfigMap, type ObjectKey, type ResourceType, type Secret } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { followWatch, type ApiClient, type WatchFollower } from "@keelson/control";
import { objectRetryMs } from "../limits.ts";

export type ObjectsWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly scope: Scope;
};

type Used = { readonly configmaps: ConfigMap; readonly secrets: Secret };
type UsedKind = keyof Used;
type UsedObject = Used[UsedKind];

type Entry = {
  readonly users: Set<string>;
  object: UsedObject | undefined;
  watch: WatchFollower | undefined;
  following: boolean;
};

export class UsedObjects {
  readonly #world: ObjectsWorld;
  readonly #handlers: ((uid: string) => void)[] = [];
  readonly #entries = new Map<string, Entry>();

  constructor(world: ObjectsWorld) {
    this.#world = world;
  }

  /** The handler receives the UID of each pod that uses a changed object. */
  onChange(handler: (uid: string) => void): void {
    this.#handlers.push(handler);
  }

  /** Reads from the API on a pod's first request, and from the watch afterwards. Throws AppError if the API fails. */
  async read<K extends UsedKind>(uid: string, kind: K, key: ObjectKey): Promise<Used[K] | undefined> {
    return (await this.#read(uid, kind, key)) as Used[K] | undefined;
  }

  async #read(uid: string, kind: UsedKind, key: ObjectKey): Promise<UsedObject | undefined> {
    const id = `${kind}/${key}`;
    const entry: Entry = this.#entries.get(id) ?? {
      users: new Set(),
      object: undefined,
      watch: undefined,
      following: false,
    };
    this.#entries.set(id, entry);
    const isNew = !entry.users.has(uid);
    entry.users.add(uid);
    if (entry.object !== undefined && (!isNew || entry.object.immutable === true)) return entry.object;
    const found = await this.#world.client.get<UsedObject>(typeOf(kind), key);
    if (!found.ok && found.status.code !== 404)
      throw new AppError("kubelet.reference", found.status.message, { retryable: true });
    entry.object = found.ok ? found.object : undefined;
    if (!entry.following && entry.users.size > 0 && entry.object?.immutable !== true) {
      entry.following = true;
      this.#world.scope.run(`follow ${id}`, (scope) => this.#follow(scope, entry, { kind, key }));
    }
    return entry.object;
  }

  /** Drops all of the pod's references. */
  release(uid: string): void {
    for (const [id, entry] of this.#entries) {
      if (!entry.users.delete(uid) || entry.users.size > 0) continue;
      this.#entries.delete(id);
      entry.watch?.close();
    }
  }

  async #follow(
    scope: Scope,
    entry: Entry,
    { kind, key }: { readonly kind: UsedKind; readonly key: ObjectKey },
  ): Promise<void> {
    const [namespace = "", name = ""] = key.split("/");
    const selection = { namespace, fieldSelector: `metadata.name=${name}` };
    const forget = scope.onStop(() => entry.watch?.close());
    const wanted = (): boolean => !scope.stopped && entry.users.size > 0 && entry.object?.immutable !== true;
    while (wanted()) {
      const after = await this.#list(entry, typeOf(kind), selection);
      if (after === undefined) {
        await scope.sleep(objectRetryMs);
        continue;
      }
      if (!wanted()) break;
      entry.watch = followWatch<UsedObject>(
        this.#world,
        { type: typeOf(kind), after, selection },
        {
          put: (_, object) => this.#take(entry, object),
          delete: () => this.#take(entry, undefined),
          progress: () => undefined,
          expired: () => undefined,
        },
      );
      await entry.watch.ended;
    }
    entry.following = false;
    forget();
  }

  /** Returns the revision to watch from; undefined if the list fails. */
  async #list(
    entry: Entry,
    type: ResourceType<UsedObject>,
    selection: { readonly namespace: string; readonly fieldSelector: string },
  ): Promise<number | undefined> {
    try {
      const listed = await this.#world.client.list<UsedObject>(type, selection);
      if (!listed.ok) return undefined;
      this.#take(entry, listed.object.items[0]);
      return listed.object.revision;
    } catch (error) {
      if (error instanceof AppError) return undefined;
      throw error;
    }
  }

  #take(entry: Entry, object: UsedObject | undefined): void {
    const [before, now] = [entry.object, object].map((one) => Number(one?.metadata?.resourceVersion ?? 0));
    // A direct read may be newer than the watch.
    if (before === now || (object !== undefined && (now ?? 0) < (before ?? 0))) return;
    entry.object = object;
    if (object?.immutable === true) entry.watch?.close();
    for (const uid of entry.users) for (const handler of this.#handlers) handler(uid);
  }
}

function typeOf(kind: UsedKind): ResourceType<UsedObject> {
  return kind === "configmaps" ? resources.configmaps : resources.secrets;
}
