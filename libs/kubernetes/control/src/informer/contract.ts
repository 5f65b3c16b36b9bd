// Informers: local caches of API resources. An informer lists once, then applies every change in order and without
// gaps; `revision` is its progress. The objects it returns are shared and must not be mutated. They have no
// managedFields.
import type { Change, ObjectKey, ObjectLike, ObjectView, ResourceType } from "@keelson/api";
import type { Scope } from "@keelson/ports";

export type InformerOptions<T> = {
  /** Only these objects. An informer with a selector has a store of its own and follows the API watch. */
  readonly fieldSelector?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly namespace?: string | undefined;
  /** `watch`: never use the event log (Secrets are not published there). Default: the fastest source. */
  readonly source?: "watch" | undefined;
  /** What to keep of each object; it must keep the metadata. */
  readonly transform?: ((object: T) => T) | undefined;
  /** Indexes in addition to the built-in `namespace` and `owner` (UID of the controller owner). */
  readonly indexes?: Readonly<Record<string, (object: T) => readonly string[]>> | undefined;
};

export interface Informer<T extends ObjectLike> {
  readonly type: ResourceType<T>;
  readonly options: InformerOptions<T>;
  /** True once the first list is in the store. */
  readonly synced: boolean;
  /** The store reflects every change to this resource up to this revision. */
  readonly revision: number;
  readonly size: number;
  get(key: ObjectKey): T | undefined;
  /** In key order; of one namespace if given. */
  list(namespace?: string): readonly T[];
  by(index: string, value: string): readonly T[];
  /**
   * Calls the handler synchronously after each change. Existing objects are replayed first, least recently changed
   * first, so that a new leader starts with what has waited longest. Returns a function that unsubscribes.
   *
   * With `replayScope`, a long replay continues there in batches. The handler may then see an object's replay after a
   * later change of it, so it must use changes only to learn what to look at.
   */
  onChange(handler: (change: Change<T>) => void, replayScope?: Scope): () => void;
  /** Resolves when `revision` has been reached. */
  reached(revision: number): Promise<void>;
  /** Resolves once `check` is true; it is evaluated now and after every change. */
  until(check: () => boolean): Promise<void>;
}

/** Where informer data comes from at the moment. */
export type InformerSource = "log" | "watch" | "none";

/** The informers of one process, one per resource and selector. */
export interface Informers extends ObjectView {
  /** The informer of a resource; the first call decides the options. Before or after `start`. */
  of<T extends ObjectLike>(type: ResourceType<T>, options?: InformerOptions<T>): Informer<T>;
  /** Switches a custom resource to another version, starting with its informer's next list. */
  moved(type: ResourceType): void;
  /** Stops and forgets the informer of a custom resource, which was added after `start`. Nothing may read it any more. */
  remove(type: ResourceType): void;
  /** Starts the informers; they stop with the scope. */
  start(scope: Scope): void;
  /** Resolves when every informer known at the call has its first list, or the scope stops. */
  synced(): Promise<void>;
  /** Resolves when every informer has reached `revision`, or the scope stops. Idle watches are asked for progress. */
  reached(scope: Scope, revision: number): Promise<void>;
  all(): readonly Informer<ObjectLike>[];
  /** Resources that are not in sync yet. */
  unsynced(): readonly string[];
  source(): InformerSource;
}
