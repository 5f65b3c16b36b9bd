// The store behind a vault: whoever reads and writes through it sees values as they are without encryption.
import { AppError, utf8 } from "@keelson/base";
import type { EtcdClient, StoreEntry, StoreWrite, StoreWriteOptions } from "@keelson/feeds";
import type { mvccpb, RevisionEvent, RevisionRecord } from "@keelson/wire";
import type { Opened } from "./provider.ts";
import type { Vault } from "./vault.ts";

export type EncryptedStore = {
  readonly store: EtcdClient;
  /** True when the entry's value would be written otherwise now: with another key, or not encrypted. */
  readonly isStale: (entry: StoreEntry) => boolean;
};

export function createEncryptedStore(store: EtcdClient, vault: Vault): EncryptedStore {
  const stale = new WeakSet<StoreEntry>();
  const open = async <Entry extends StoreEntry>(entry: Entry): Promise<Entry> => {
    const opened = await openOrLeave(vault, entry.key, entry.value);
    const same = opened.value === entry.value ? entry : { ...entry, value: opened.value };
    if (opened.isStale) stale.add(same);
    return same;
  };
  const openWrite = async (written: StoreWrite): Promise<StoreWrite> =>
    written.ok || written.current === undefined ? written : { ...written, current: await open(written.current) };
  const guarded = (how: StoreWriteOptions | undefined): StoreWriteOptions | undefined => {
    const guard = how?.guard;
    if (guard === undefined) return how;
    const holds = (entry: StoreEntry | undefined): boolean =>
      guard.holds(entry && { ...entry, value: openNow(vault, entry) });
    return { ...how, guard: { ...guard, holds } };
  };
  return {
    isStale: (entry) => stale.has(entry),
    store: {
      ...store,
      get: async (key, how) => {
        const { entry, revision } = await store.get(key, how);
        return { entry: entry === undefined ? undefined : await open(entry), revision };
      },
      range: async (from, end, how) => {
        const read = await store.range(from, end, how);
        if (how?.keysOnly === true || how?.countOnly === true) return read;
        return { ...read, entries: await Promise.all(read.entries.map(open)) };
      },
      create: async (key, value, how) =>
        openWrite(await store.create(key, await vault.seal(utf8(key), value), guarded(how))),
      update: async (key, value, expected, how) =>
        openWrite(await store.update(key, await vault.seal(utf8(key), value), expected, guarded(how))),
      delete: async (key, expected, how) => openWrite(await store.delete(key, expected, guarded(how))),
      watch: (how, handler, scope) =>
        store.watch(
          how,
          {
            ...handler,
            events: async (events) => handler.events(await Promise.all(events.map((event) => openEvent(vault, event)))),
          },
          scope,
        ),
    },
  };
}

async function openEvent(vault: Vault, event: mvccpb.Event): Promise<mvccpb.Event> {
  const open = async (kv: mvccpb.KeyValue | undefined): Promise<mvccpb.KeyValue | undefined> =>
    kv === undefined || kv.value.length === 0
      ? kv
      : { ...kv, value: (await openOrLeave(vault, kv.key, kv.value)).value };
  return { ...event, kv: await open(event.kv), prevKv: await open(event.prevKv) };
}

/** A value that nobody can open stays as it is: whoever needs it refuses it, and the others are not kept from theirs. */
async function openOrLeave(vault: Vault, key: Uint8Array, value: Uint8Array): Promise<Opened> {
  try {
    return await vault.open(key, value);
  } catch (error) {
    if (error instanceof AppError && !error.retryable) return { value, isStale: false };
    throw error;
  }
}

function openNow(vault: Vault, { key, value }: StoreEntry): Uint8Array {
  const opened = vault.open(key, value);
  if (!(opened instanceof Promise)) return opened.value;
  opened.catch(() => undefined); // asked for, so that the next attempt has it
  throw new AppError("store.unavailable", "the decryption key of the guard's value is not available yet", {
    retryable: true,
  });
}

/** A record with its values opened; a promise only where a key has to be asked for. */
export function openRecord(vault: Vault, record: RevisionRecord): RevisionRecord | Promise<RevisionRecord> {
  const events = record.events.map((event) => {
    if (event.type === "delete") return event;
    try {
      const opened = vault.open(event.key, event.value);
      if (opened instanceof Promise) return opened.then(({ value }) => ({ ...event, value }));
      return opened.value === event.value ? event : { ...event, value: opened.value };
    } catch (error) {
      if (error instanceof AppError && !error.retryable) return event;
      throw error;
    }
  });
  const ready = events.filter((event): event is RevisionEvent => !(event instanceof Promise));
  if (ready.length === events.length) return { ...record, events: ready };
  return Promise.all(events.map((event) => Promise.resolve(event))).then((all) => ({ ...record, events: all }));
}
