// Reads and conditional writes of objects. A read-modify-write starts from the newest version that this server knows.
// If that would end the request without a write, the object is first confirmed with the store.
import { AppError, prefixEnd, text, utf8 } from "@keelson/base";
import { decodeStored, type FailureStatus, jsonEqual, type KubeObject } from "@keelson/api";
import type { EtcdClient, StoreEntry, StoreGuard, StoreWrite, WriteCause } from "@keelson/etcd-client";
import { isComponent } from "@keelson/history";
import type { Clock } from "@keelson/ports";
import { resourceOfKey } from "@keelson/wire";
import { withMeta } from "@keelson/rest";
import { type CachedObject, parseStored } from "../cache/cached-object.ts";
import type { OwnWrite } from "../cache/own-writes.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Staleness } from "../encryption/encrypted-store.ts";
import { cacheLagMs, eventTtlSeconds as usualEventTtlSeconds, updateAttemptsMax } from "../limits.ts";
import type { Latencies } from "../request/latencies.ts";
import { type Commit, type Send, type Stored, Transaction } from "./transaction.ts";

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

export type CreateResult =
  | { readonly kind: "created"; readonly object: KubeObject }
  | { readonly kind: "exists" }
  | Extract<Commit, { kind: "conflict" | "rejected" }>;

export type CommitOptions = {
  /** A cause without a time gets the current one. */
  readonly cause: WriteCause;
  readonly guard?: StoreGuard | undefined;
  /** Checked, but not stored. */
  readonly dryRun: boolean;
  /** Set to true once the write has taken effect. */
  readonly progress?: { hasWritten: boolean };
  readonly latencies?: Latencies | undefined;
};

/** A put, or a delete if `put` is undefined, of a key at the mod revision `expected`, which is 0 for a new key. */
type Write = {
  readonly key: string;
  readonly put: OwnWrite | undefined;
  readonly expected: number;
  readonly cause: WriteCause;
};

export type ModifyOptions = CommitOptions & {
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
  readonly #clock: Clock;
  readonly #staleness: Staleness | undefined;

  constructor(
    store: EtcdClient,
    cache: WatchCache,
    clock: Clock,
    staleness?: Staleness,
    eventTtlSeconds = usualEventTtlSeconds,
  ) {
    this.#eventTtlSeconds = eventTtlSeconds;
    this.#staleness = staleness;
    this.#store = store;
    this.#cache = cache;
    this.#clock = clock;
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

  /**
   * The cached object, or this server's acknowledged write of it if the cache has not got that far. Either may be stale,
   * so only a write that compares the revision can rely on it.
   */
  lastKnown(key: string): Stored | undefined {
    const write = this.#cache.ownWrites.last(key);
    if (write?.revision === undefined || write.revision <= this.#cache.revision) return this.cached(key);
    return { object: write.at(write.revision), revision: write.revision };
  }

  /** This server's write of the key that the store has not answered yet. */
  inFlight(key: string): OwnWrite | undefined {
    const write = this.#cache.ownWrites.last(key);
    return write?.isInFlight === true ? write : undefined;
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

  /** Reads the objects whose keys start with `prefix` from the store, by key, and the revision of that state. */
  async freshBelow(prefix: string): Promise<{ readonly found: Map<string, Stored>; readonly revision: number }> {
    const from = utf8(prefix);
    const { entries, revision } = await this.#store.range(from, prefixEnd(from));
    return { found: new Map(entries.map((entry) => [text(entry.key), this.#storedOf(entry)])), revision };
  }

  /** The object as it was at `revision`; undefined also if the store does not have that revision. */
  async at(key: string, revision: number): Promise<Stored | undefined> {
    try {
      const { entry } = await this.#store.get(key, { revision });
      return entry === undefined ? undefined : this.#storedOf(entry);
    } catch (error) {
      if (isRevisionMissing(error)) return undefined;
      throw error;
    }
  }

  /** Whether the store can be read at this revision. */
  async hasRevision(revision: number): Promise<boolean> {
    try {
      await this.#store.get("/registry/health", { revision, countOnly: true });
      return true;
    } catch (error) {
      if (isRevisionMissing(error)) return false;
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

  /** Starts the transaction of one attempt to create an object. */
  begin(isRetry = false): Transaction {
    return new Transaction(this, { isRetry });
  }

  /** The object must hold a UID that was drawn for this call. */
  async create(
    key: string,
    object: KubeObject,
    options: CommitOptions,
    transaction = this.begin(),
  ): Promise<CreateResult> {
    if (options.dryRun) return (await this.fresh(key)) === undefined ? { kind: "created", object } : { kind: "exists" };
    const write = this.#cache.ownWrites.begin(key, object);
    const commit = await this.#commit(transaction, { key, put: write, expected: 0, cause: options.cause }, options);
    if (commit.kind === "written") return { kind: "created", object: write.written(commit.revision) };
    return commit.kind === "mismatch" ? { kind: "exists" } : commit;
  }

  /** Read-modify-write. After a conflict, `change` is called again with a new transaction. */
  async modify(
    key: string,
    options: ModifyOptions,
    change: (stored: Stored, transaction: Transaction) => Promise<Modification> | Modification,
  ): Promise<ModifyResult> {
    const known = this.lastKnown(key);
    let stored = known ?? (await this.fresh(key));
    let confirmed = known === undefined;
    for (let attempt = 1; ; attempt++) {
      if (stored === undefined) return { ok: false, status: options.missing() };
      const transaction = this.begin(attempt > 1);
      let wanted: Modification = await change(stored, transaction);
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
      const expected: number = stored.revision;
      const commit: Commit = await this.#commit(transaction, { key, put: write, expected, cause }, options);
      if (commit.kind === "written") {
        return {
          ok: true,
          object: write?.written(commit.revision) ?? atRevision(wanted.object ?? stored.object, commit.revision),
          removed: wanted.kind === "remove",
          revision: commit.revision,
        };
      }
      if (commit.kind === "mismatch") stored = commit.current && this.#storedOf(commit.current);
      if (commit.kind === "rejected") {
        if (!confirmed) stored = await this.fresh(key);
        if (stored?.revision === expected) return { ok: false, status: commit.status };
      }
      confirmed = true;
      if (attempt >= (options.attempts ?? updateAttemptsMax)) return { ok: false, status: options.exhausted() };
    }
  }

  /**
   * Deletes a value that cannot be decrypted or decoded. One that can, or that changes meanwhile, stays. Throws
   * `kms.failed` if a KMS plugin fails, because its status code does not tell a lost key from a passing fault.
   */
  async removeUnreadable(key: string, options: CommitOptions): Promise<Commit["kind"] | "missing" | "readable"> {
    const { entry } = await this.#store.get(key);
    if (entry === undefined) return "missing";
    if (decodeStored(entry.value).ok) return "readable";
    const kmsFailure = this.#staleness?.kmsFailureOf(entry);
    if (kmsFailure !== undefined) throw kmsFailure;
    if (options.dryRun) return "written";
    const write = { key, put: undefined, expected: entry.modRevision, cause: options.cause };
    return (await this.#commit(this.begin(), write, options)).kind;
  }

  #storedOf(entry: StoreEntry): Stored {
    const object = parseStored(entry.value, entry.modRevision);
    return { object, revision: entry.modRevision, isStale: this.#staleness?.isStale(entry) === true };
  }

  async #commit(
    transaction: Transaction,
    write: Write,
    { guard, progress, latencies }: CommitOptions,
  ): Promise<Commit> {
    const { key, put, expected } = write;
    const value = put?.value;
    const isEvent = value !== undefined && key.startsWith("/registry/events/");
    const lease = isEvent ? await this.#leaseForEvent() : undefined;
    const cause = write.cause.at === undefined ? { ...write.cause, at: this.#clock.wallMs() } : write.cause;
    const send: Send = async ({ conditions, changes }) => {
      const how = {
        cause,
        guard,
        conditions,
        changes,
        isUnique: expected === 0,
        ...(lease === undefined ? {} : { lease }),
      };
      let written: StoreWrite;
      const answered = latencies?.start("etcd");
      if (value === undefined) written = await this.#store.delete(key, expected, how);
      else if (expected === 0) written = await this.#store.create(key, value, how);
      else written = await this.#store.update(key, value, expected, how);
      answered?.();
      if (!written.ok) {
        const { current } = written;
        return (current?.modRevision ?? 0) === expected ? { kind: "conflict" } : { kind: "mismatch", current };
      }
      if (progress !== undefined) progress.hasWritten = true;
      return { kind: "written", revision: written.revision };
    };
    try {
      return await transaction.commit(send);
    } finally {
      if (put !== undefined) put.isInFlight = false;
    }
  }

  /** Events share leases for a minute or 5% of their lifetime, so that the store does not hold one per event. */
  async #leaseForEvent(): Promise<bigint | undefined> {
    if (this.#eventTtlSeconds === 0) return undefined;
    const shareMs = Math.min(leaseShareMs, this.#eventTtlSeconds * 50);
    const now = this.#clock.monoMs();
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

function isRevisionMissing(error: unknown): boolean {
  return error instanceof AppError && ["store.compacted", "store.future"].includes(error.code);
}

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
