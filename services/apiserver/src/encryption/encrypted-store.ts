// Wraps the store client with a transformer, so that callers read and write plaintext values.
import { AppError, utf8 } from "@keelson/base";
import type { EtcdClient, StoreEntry, StoreWrite, StoreWriteOptions } from "@keelson/etcd-client";
import type { mvccpb, RevisionEvent, RevisionRecord } from "@keelson/wire";
import type { Decrypted } from "./provider.ts";
import type { Transformer } from "./transformer.ts";

export type EncryptedStore = Staleness & { readonly store: EtcdClient };

export type Staleness = {
  /** Called before reading a value whose staleness matters. */
  readonly confirmKey: (key: string) => Promise<void>;
  /** True if the value would now be stored differently: with another key, or unencrypted. */
  readonly isStale: (entry: StoreEntry) => boolean;
  /** The error of a KMS plugin, if that is why the value is still encrypted. It says nothing about the value. */
  readonly kmsFailureOf: (entry: StoreEntry) => AppError | undefined;
};

export function createEncryptedStore(store: EtcdClient, transformer: Transformer): EncryptedStore {
  const stale = new WeakSet<StoreEntry>();
  const kmsFailures = new WeakMap<StoreEntry, AppError>();
  const decrypt = async <Entry extends StoreEntry>(entry: Entry): Promise<Entry> => {
    const decrypted = await decryptOrKeep(transformer, entry.key, entry.value);
    const same = decrypted.value === entry.value ? entry : { ...entry, value: decrypted.value };
    if (decrypted.isStale) stale.add(same);
    if (decrypted.failure?.code === "kms.failed") kmsFailures.set(same, decrypted.failure);
    return same;
  };
  const decryptWrite = async (written: StoreWrite): Promise<StoreWrite> =>
    written.ok || written.current === undefined ? written : { ...written, current: await decrypt(written.current) };
  const covers = (key: string): boolean => transformer.covers(utf8(key));
  // Most writes have nothing to do with an encrypted resource, and must cost no more than without encryption.
  const isPlainWrite = (key: string, { guard, conditions = [], changes = [] }: StoreWriteOptions = {}): boolean =>
    !covers(key) &&
    (guard === undefined || !covers(guard.key)) &&
    !conditions.some((one) => one.kind === "value" && covers(one.key)) &&
    !changes.some((one) => covers(one.key));
  const guarded = (how: StoreWriteOptions | undefined): StoreWriteOptions | undefined => {
    const guard = how?.guard;
    if (guard === undefined) return how;
    const holds = (entry: StoreEntry | undefined): boolean =>
      guard.holds(entry && { ...entry, value: decryptNow(transformer, entry) });
    // The guard's value is plaintext, which the store must not see.
    return { ...how, guard: { key: guard.key, revision: guard.revision, holds } };
  };
  // Encryption is randomized, so a condition on a value must use the ciphertext with which that value was written.
  const ciphertexts = new WeakMap<Uint8Array, ReturnType<Transformer["encrypt"]>>();
  const encryptOnce = async (key: string, value: Uint8Array): Promise<Uint8Array> => {
    const ciphertext = ciphertexts.get(value) ?? transformer.encrypt(utf8(key), value);
    ciphertexts.set(value, ciphertext);
    return ciphertext;
  };
  const encryptOptions = async (how: StoreWriteOptions | undefined): Promise<StoreWriteOptions | undefined> => {
    const { conditions = [], changes = [] } = how ?? {};
    if (changes.length === 0 && conditions.every(({ kind }) => kind !== "value")) return guarded(how);
    return {
      ...guarded(how),
      conditions: await Promise.all(
        conditions.map(async (one) =>
          one.kind === "value" ? { ...one, value: await encryptOnce(one.key, one.value) } : one,
        ),
      ),
      changes: await Promise.all(
        changes.map(async ({ key, value }) => ({ key, value: value && (await encryptOnce(key, value)) })),
      ),
    };
  };
  const encrypting: Pick<EtcdClient, "create" | "update" | "delete"> = {
    create: async (key, value, how) =>
      decryptWrite(await store.create(key, await transformer.encrypt(utf8(key), value), await encryptOptions(how))),
    update: async (key, value, expected, how) =>
      decryptWrite(
        await store.update(key, await transformer.encrypt(utf8(key), value), expected, await encryptOptions(how)),
      ),
    delete: async (key, expected, how) => decryptWrite(await store.delete(key, expected, await encryptOptions(how))),
  };
  return {
    confirmKey: (key) => transformer.confirmKey(utf8(key)),
    isStale: (entry) => stale.has(entry),
    kmsFailureOf: (entry) => kmsFailures.get(entry),
    store: {
      ...store,
      get: async (key, how) => {
        const { entry, revision } = await store.get(key, how);
        return { entry: entry === undefined ? undefined : await decrypt(entry), revision };
      },
      range: async (from, end, how) => {
        const read = await store.range(from, end, how);
        if (how?.keysOnly === true || how?.countOnly === true) return read;
        return { ...read, entries: await Promise.all(read.entries.map(decrypt)) };
      },
      create: (key, value, how) => (isPlainWrite(key, how) ? store : encrypting).create(key, value, how),
      update: (key, value, expected, how) =>
        (isPlainWrite(key, how) ? store : encrypting).update(key, value, expected, how),
      delete: (key, expected, how) => (isPlainWrite(key, how) ? store : encrypting).delete(key, expected, how),
      watch: (how, handler, scope) =>
        store.watch(
          how,
          {
            ...handler,
            events: async (events) =>
              handler.events(await Promise.all(events.map((event) => decryptEvent(transformer, event)))),
          },
          scope,
        ),
    },
  };
}

export async function decryptEvent(transformer: Transformer, event: mvccpb.Event): Promise<mvccpb.Event> {
  const { kv, prevKv } = event;
  return {
    ...event,
    kv: kv && (await decryptEntry(transformer, kv)),
    prevKv: prevKv && (await decryptEntry(transformer, prevKv)),
  };
}

export async function decryptEntry<Entry extends StoreEntry>(transformer: Transformer, entry: Entry): Promise<Entry> {
  const { key, value } = entry;
  return value.length === 0 ? entry : { ...entry, value: (await decryptOrKeep(transformer, key, value)).value };
}

/** A value that cannot be decrypted is returned as it is. It fails where it is used, without blocking other values. */
async function decryptOrKeep(
  transformer: Transformer,
  key: Uint8Array,
  value: Uint8Array,
): Promise<Decrypted & { readonly failure?: AppError }> {
  try {
    return await transformer.decrypt(key, value);
  } catch (error) {
    if (error instanceof AppError && !error.retryable) return { value, isStale: false, failure: error };
    throw error;
  }
}

function decryptNow(transformer: Transformer, { key, value }: StoreEntry): Uint8Array {
  const decrypted = transformer.decrypt(key, value);
  if (!(decrypted instanceof Promise)) return decrypted.value;
  decrypted.catch(() => undefined); // fetches the key for the next attempt
  throw new AppError("store.unavailable", "the decryption key of the guard's value is not available yet", {
    retryable: true,
  });
}

/** Decrypts a record's values. Returns a promise only if a key must be fetched from a KMS plugin. */
export function decryptRecord(
  transformer: Transformer,
  record: RevisionRecord,
): RevisionRecord | Promise<RevisionRecord> {
  if (!record.events.some(({ key }) => transformer.covers(key))) return record;
  const events = record.events.map((event) => {
    if (event.type === "delete") return event;
    try {
      const decrypted = transformer.decrypt(event.key, event.value);
      if (decrypted instanceof Promise) return decrypted.then(({ value }) => ({ ...event, value }));
      return decrypted.value === event.value ? event : { ...event, value: decrypted.value };
    } catch (error) {
      if (error instanceof AppError && !error.retryable) return event;
      throw error;
    }
  });
  const ready = events.filter((event): event is RevisionEvent => !(event instanceof Promise));
  if (ready.length === events.length) return { ...record, events: ready };
  return Promise.all(events.map((event) => Promise.resolve(event))).then((all) => ({ ...record, events: all }));
}
