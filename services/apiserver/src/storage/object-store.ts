// Reads and conditional writes of single objects. A read-modify-write starts from the cached object. If that would end
// the request without a write, the object is first confirmed with the store.
import { AppError, prefixEnd, utf8 } from "@keelson/base";
import { type FailureStatus, jsonEqual, type KubeObject } from "@keelson/api";
import type { EtcdClient, StoreEntry, StoreGuard, StoreWriteOptions, WriteCause } from "@keelson/feeds";
import { isComponent } from "@keelson/history";
import { resourceOfKey } from "@keelson/wire";
import { withMeta } from "@keelson/rest";
import { type CachedObject, parseStored } from "../cache/cached-object.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Staleness } from "../encryption/encrypted-store.ts";
import { cacheLagMs, eventTtlSeconds as usualEventTtlSeconds, updateAttemptsMax } from "../limits.ts";

export type Stored = {
  readonly object: KubeObject;
  readonly revision: number;
  /** True if the value would now be encrypted differently, so that even a no-op update should be written. */
  readonly isStale?: boolean;
};

/** The action that a read-modify-write chooses. */
export type Modification =
  | { readonly kind: "write"; readonly object: KubeObject }
  /** `object` is reported as the deleted object; it defaults to the stored one. */
  | { readonly kind: "remove"; readonly object?: KubeObject }
  /** Stores nothing and returns the current object. */
  | { readonly kind: "keep" }
  | { readonly kind: "fail"; readonly status: FailureStatus };

export type ModifyResult =
  | { readonly ok: true; readonly object: KubeObject; readonly removed: boolean; readonly revision: number }
  | { readonly ok: false; readonly status: FailureStatus };

export type ModifyOptions = {
  readonly cause: WriteCause;
  readonly guard?: StoreGuard | undefined;
  /** Checked, but not stored. */
  readonly dryRun: boolean;
  readonly missing: () => FailureStatus;
  /** How often `change` may be retried after a conflict; then `exhausted` is returned. */
  readonly attempts?: number;
  readonly exhausted: () => FailureStatus;
};

export class ObjectStore {
  readonly #store: EtcdClient;
  readonly #cache: WatchCache;
  #confirming: Promise<number> | undefined;
  #eventLease: { readonly id: bigint; readonly untilMs: number; uses: number } | undefined;
  readonly #eventTtlSeconds: number;
  readonly #monoMs: () => number;
  readonly #staleness: Staleness | undefined;

  constructor(
    store: EtcdClient,
    cache: WatchCache,
    monoMs: () => number,
    staleness?: Staleness,
    eventTtlSeconds = usualEventTtlSeconds,
  ) {
    this.#eventTtlSeconds = eventTtlSeconds;
    this.#staleness = staleness;
    this.#store = store;
    this.#cache = cache;
    this.#monoMs = monoMs;
  }

  /** The cached entry, without parsing it. */
  inCache(key: string): CachedObject | undefined {
    const bytes = utf8(key);
    return this.#cache.collection(resourceOfKey(bytes)).objects.get(bytes);
  }

  /** The cached object. */
  cached(key: string): Stored | undefined {
    const found = this.inCache(key);
    return found === undefined ? undefined : { object: found.object, revision: found.revision };
  }

  /** The cached objects of one resource whose keys start with `prefix`. They stay parsed. */
  cachedBelow(prefix: string): readonly KubeObject[] {
    const from = utf8(prefix);
    const { objects } = this.#cache.collection(resourceOfKey(from));
    if (objects.size === 0) return [];
    return [...objects.range(from, prefixEnd(from))].map(([, { kept }]) => kept);
  }

  /** Reads the object from the store. */
  async fresh(key: string): Promise<Stored | undefined> {
    const { entry } = await this.#store.get(key);
    return entry === undefined ? undefined : this.#storedOf(entry);
  }

  /** The object as it was at `revision`; undefined also if the store does not have that revision. */
  async at(key: string, revision: number): Promise<Stored | undefined> {
    try {
      const { entry } = await this.#store.get(key, { revision });
      return entry === undefined ? undefined : this.#storedOf(entry);
    } catch (error) {
      if (error instanceof AppError && ["store.compacted", "store.future"].includes(error.code)) return undefined;
      throw error;
    }
  }

  /**
   * Waits until the cache has reached the store's current revision; false if it lags too far. A caller that arrives
   * during a revision request must wait for the next one, because the pending result may predate its arrival.
   */
  async catchUp(): Promise<boolean> {
    const revision = await this.#currentRevision();
    return this.#cache.reached(revision, cacheLagMs);
  }

  async #currentRevision(): Promise<number> {
    const underWay = this.#confirming;
    if (underWay !== undefined) {
      // All callers waiting here share the next request.
      await underWay.catch(() => 0);
      if (this.#confirming !== undefined && this.#confirming !== underWay) return this.#confirming;
    }
    const asked = this.#store.revision().finally(() => {
      if (this.#confirming === asked) this.#confirming = undefined;
    });
    this.#confirming = asked;
    return asked;
  }

  /** Undefined when the key is taken. */
  async create(
    key: string,
    object: KubeObject,
    options: Pick<ModifyOptions, "cause" | "guard" | "dryRun">,
  ): Promise<KubeObject | undefined> {
    if (options.dryRun) return (await this.fresh(key)) === undefined ? object : undefined;
    const lease = key.startsWith("/registry/events/") ? await this.#leaseForEvent() : undefined;
    const write = this.#cache.ownWrites.begin(key, object);
    const written = await this.#store.create(key, write.value, {
      cause: options.cause,
      guard: options.guard,
      ...(lease === undefined ? {} : { lease }),
    });
    return written.ok ? write.written(written.revision) : undefined;
  }

  async modify(
    key: string,
    options: ModifyOptions,
    change: (stored: Stored) => Promise<Modification> | Modification,
  ): Promise<ModifyResult> {
    const fromCache = this.cached(key);
    let stored = fromCache ?? (await this.fresh(key));
    let confirmed = fromCache === undefined;
    for (let attempt = 1; ; attempt++) {
      if (stored === undefined) return { ok: false, status: options.missing() };
      let wanted: Modification = await change(stored);
      if (!confirmed && (wanted.kind === "fail" || wanted.kind === "keep" || options.dryRun)) {
        if (wanted.kind === "keep") await this.#staleness?.confirmKey(key);
        const now = await this.fresh(key);
        confirmed = true;
        if (now?.revision !== stored.revision) {
          stored = now;
          continue;
        }
        stored = now ?? stored;
      }
      if (wanted.kind === "fail") return { ok: false, status: wanted.status };
      if (wanted.kind === "keep" && stored.isStale === true && !options.dryRun)
        wanted = { kind: "write", object: stored.object };
      if (wanted.kind === "keep") return { ok: true, object: stored.object, removed: false, revision: stored.revision };
      if (options.dryRun) {
        const object = wanted.kind === "write" ? wanted.object : stored.object;
        return { ok: true, object, removed: wanted.kind === "remove", revision: stored.revision };
      }
      const write = wanted.kind === "write" ? this.#cache.ownWrites.begin(key, wanted.object) : undefined;
      const cause =
        wanted.kind === "write" ? causeOfUpdate(options.cause, stored.object, wanted.object) : options.cause;
      const written =
        write === undefined
          ? await this.#store.delete(key, stored.revision, { cause, guard: options.guard })
          : await this.#store.update(
              key,
              write.value,
              stored.revision,
              await this.#updateOptions(key, { ...options, cause }),
            );
      if (written.ok) {
        return {
          ok: true,
          object: write?.written(written.revision) ?? atRevision(wanted.object ?? stored.object, written.revision),
          removed: wanted.kind === "remove",
          revision: written.revision,
        };
      }
      stored = written.current === undefined ? undefined : this.#storedOf(written.current);
      confirmed = true;
      if (attempt >= (options.attempts ?? updateAttemptsMax)) return { ok: false, status: options.exhausted() };
    }
  }

  #storedOf(entry: StoreEntry): Stored {
    const object = parseStored(entry.value, entry.modRevision);
    return { object, revision: entry.modRevision, isStale: this.#staleness?.isStale(entry) === true };
  }

  async #updateOptions(key: string, { cause, guard }: ModifyOptions): Promise<StoreWriteOptions> {
    if (!key.startsWith("/registry/events/")) return { cause, guard };
    const lease = await this.#leaseForEvent();
    return lease === undefined ? { cause, guard } : { cause, guard, lease };
  }

  /** Events share leases for a minute or 5% of their lifetime, so that the store does not hold one per event. */
  async #leaseForEvent(): Promise<bigint | undefined> {
    if (this.#eventTtlSeconds === 0) return undefined;
    const shareMs = Math.min(leaseShareMs, this.#eventTtlSeconds * 50);
    const now = this.#monoMs();
    const current = this.#eventLease;
    if (current !== undefined && now < current.untilMs && current.uses < leaseKeysMax) {
      current.uses++;
      return current.id;
    }
    try {
      const id = await this.#store.grantLease(this.#eventTtlSeconds + Math.ceil(shareMs / 1000));
      this.#eventLease = { id, untilMs: now + shareMs, uses: 1 };
      return id;
    } catch (error) {
      if (error instanceof AppError) return undefined; // an Event without a TTL is better than none
      throw error;
    }
  }
}

const leaseShareMs = 60_000;
const leaseKeysMax = 1_000;

function atRevision(object: KubeObject, revision: number): KubeObject {
  return withMeta(object, { resourceVersion: String(revision) });
}

/** The history folds status updates away, so a client's update that also changes metadata must not count as one. */
function causeOfUpdate(cause: WriteCause, before: KubeObject, after: KubeObject): WriteCause {
  if (cause.subresource !== "status" || isComponent(cause.actor ?? "")) return cause;
  const fields = ["labels", "annotations", "finalizers", "ownerReferences"] as const;
  if (fields.every((field) => jsonEqual(before.metadata[field], after.metadata[field]))) return cause;
  const { subresource: _subresource, ...rest } = cause;
  return rest;
}
