// Writes the cluster's objects to the local store, each change as one revision with its cause. It keeps no objects in
// memory: the previous version comes from the store.
import { decodeStored, type JsonObject, objectAt, textAt } from "@keelson/api";
import { AppError, equalBytes, keyAfter, text, utf8 } from "@keelson/base";
import { type EtcdClient, prefixRange, type StoreEntry, type WriteCause } from "@keelson/etcd-client";
import {
  changedPaths,
  isLease,
  isSecret,
  keyOfRef,
  type ObjectRef,
  type Path,
  refOfKey,
  unrecordedValuesAnnotation,
  withoutFields,
} from "@keelson/history";
import type { Clock } from "@keelson/ports";
import type { Authors, Sighting } from "./authors/authors.ts";
import type { KnownRequest } from "./authors/known-requests.ts";
import { pageKeys, storeAttemptsMax } from "./limits.ts";
import type { SecretValues } from "./secret-values.ts";

export type WriterOptions = {
  readonly store: Pick<EtcdClient, "get" | "range" | "create" | "update" | "delete">;
  readonly clock: Clock;
  readonly authors: Authors;
  /** Undefined if the values of Secrets and private keys are recorded. */
  readonly secrets: SecretValues | undefined;
  /** No change gets an earlier time. */
  readonly notBeforeMs: number;
  readonly onWritten: (ref: ObjectRef, request: KnownRequest | undefined) => void;
};

export type Watched = Sighting & { readonly atMs: number };

/** The methods throw the store's errors. Calls for one object must not overlap. */
export class Writer {
  readonly #options: WriterOptions;
  #lastMs: number;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#lastMs = options.notBeforeMs;
  }

  /** Records that the object is now `object`, or gone. `watched` is absent for a list. False if nothing changed. */
  async write(ref: ObjectRef, object: JsonObject | undefined, watched?: Watched): Promise<boolean> {
    const { store, secrets, authors, clock, onWritten } = this.#options;
    const key = keyOfRef(ref);
    const { entry } = await persistently(() => store.get(key));
    if (object === undefined) secrets?.forget(key);
    const kept = object && this.#withoutCredentials(ref, object, entry);
    const value = kept && encode(kept);
    if (isStored(entry, value)) return false;
    const before = objectIn(entry);
    // Decoded in the same way as `before`, so that only true differences show.
    const after = before === undefined ? kept : objectIn(value && { value });
    if (before && after && textAt(before, "metadata", "uid") !== textAt(after, "metadata", "uid")) {
      await this.write(ref, undefined);
      return this.write(ref, object, watched);
    }
    const paths = before && after ? changedPaths(written(before), written(after)) : [];
    if (isLease(ref) && before && after && paths.every(isRenewal)) return false;
    // The history is searched by time, so its times must not go back.
    const atMs = (this.#lastMs = Math.max(this.#lastMs, watched?.atMs ?? clock.wallMs()));
    const change = { ref, before, after, paths, atMs };
    const { cause, request } = authors.attribute(change, watched);
    authors.written(change, await persistently(() => this.#put(key, { entry, value, cause })), cause);
    onWritten(ref, request);
    return true;
  }

  /** The recorded objects of a resource, in one namespace if `prefix` has one. */
  async *refsBelow(prefix: ObjectRef): AsyncGenerator<ObjectRef, void> {
    const { from, end } = prefixRange(keyOfRef(prefix));
    for (let start = from; ;) {
      const first = start;
      const { entries } = await persistently(() =>
        this.#options.store.range(first, end, { keysOnly: true, limit: pageKeys }),
      );
      yield* entries.flatMap(({ key }) => refOfKey(text(key)) ?? []);
      const last = entries.at(pageKeys - 1);
      if (last === undefined) return;
      start = keyAfter(last.key);
    }
  }

  #withoutCredentials(ref: ObjectRef, object: JsonObject, recorded: StoreEntry | undefined): JsonObject {
    const { secrets } = this.#options;
    if (secrets === undefined) return object;
    if (!isSecret(ref)) return secrets.withoutPrivateKeys(object);
    return secrets.withoutValues(keyOfRef(ref), object, objectIn(recorded));
  }

  /** Resolves with the revision. */
  async #put(
    key: string,
    { entry, value, cause }: { entry: StoreEntry | undefined; value: Uint8Array | undefined; cause: WriteCause },
  ): Promise<number> {
    const { store } = this.#options;
    let current = entry;
    for (let attempt = 0; attempt < storeAttemptsMax; attempt++) {
      const result = await (value === undefined
        ? store.delete(key, current?.modRevision ?? 0, { cause })
        : current === undefined
          ? store.create(key, value, { cause })
          : store.update(key, value, current.modRevision, { cause }));
      if (result.ok) return result.revision;
      // Either an earlier attempt took effect, or `keelson forget` has edited the object.
      ({ current } = result);
      if (isStored(current, value)) return current?.modRevision ?? result.revision;
    }
    throw new AppError("record.store", `another process keeps writing ${key} in the recording`);
  }
}

/** A starved machine can make the store miss a deadline. */
async function persistently<T>(attempt: () => Promise<T>): Promise<T> {
  for (let count = 1; ; count++) {
    try {
      return await attempt();
    } catch (error) {
      const isPassing = error instanceof AppError && (error.retryable || error.code === "store.uncertain");
      if (!isPassing || count === storeAttemptsMax) throw error;
    }
  }
}

function isStored(entry: StoreEntry | undefined, value: Uint8Array | undefined): boolean {
  return entry === undefined || value === undefined ? entry === value : equalBytes(entry.value, value);
}

/** As the API server stores an object: type and metadata first, and without a resource version. */
function encode({ kind, apiVersion, metadata: all, ...rest }: JsonObject): Uint8Array {
  const { resourceVersion: _, ...metadata } = objectAt(all);
  return utf8(JSON.stringify({ kind, apiVersion, metadata, ...rest }));
}

function objectIn(entry: Pick<StoreEntry, "value"> | undefined): JsonObject | undefined {
  const stored = entry && decodeStored(entry.value);
  return stored && (stored.ok ? stored.object : {});
}

/** Without the fields that change with a write, and not by it. */
function written(object: JsonObject): JsonObject {
  const paths = [["managedFields"], ["generation"], ["annotations", unrecordedValuesAnnotation]];
  return withoutFields(
    object,
    paths.map((path) => ["metadata", ...path]),
  );
}

function isRenewal([first, second]: Path): boolean {
  return first === "spec" && second === "renewTime";
}
