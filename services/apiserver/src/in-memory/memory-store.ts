// The store in memory: revisions, history, compaction, watches. Written changes are handed to `onChange`, which a test
// may delay to make the cache lag behind.
import { AppError, compareBytes, equalBytes, firstPassing, must, prefixEnd, text, utf8 } from "@keelson/base";
import type {
  EtcdClient,
  StoreEntry,
  StoreRange,
  StoreRangeOptions,
  StoreWrite,
  StoreWriteOptions,
} from "@keelson/etcd-client";
import {
  erasedValue,
  erasesPrefix,
  erasuresPrefix,
  type mvccpb,
  type RevisionRecord,
  secretsPrefix,
} from "@keelson/wire";
import type { OtherKeys } from "../storage/transaction.ts";

/** `entry` is undefined for a deletion. */
type Version = { readonly revision: number; readonly entry: StoreEntry | undefined };

export type MemoryStore = EtcdClient & {
  readonly causes: unknown[];
  /** Like `compact`, but the History service goes on serving what was compacted. */
  archive(revision: number): void;
  /** Empties the values of Secrets that were replaced or deleted up to this revision. */
  expireSecrets(revision: number): void;
  /** Drops these revisions, which renewed Leases. */
  thin(revisions: readonly number[]): void;
};

/** The revision of the first change. */
const firstRevision = 2;

export function createMemoryStore(onChange: (record: RevisionRecord) => void): MemoryStore {
  let revision = 1;
  let compacted = 0;
  let archivedFrom = 0;
  const thinned = new Set<number>();
  const log: { readonly revision: number; readonly events: mvccpb.Event[]; readonly cause: unknown }[] = [];
  const versions = new Map<string, Version[]>();
  /** Every key that was ever written is in one of these. Only a read of a range puts them in order, and many users make none. */
  const keys: Uint8Array[] = [];
  const unorderedKeys: Uint8Array[] = [];
  const causes: unknown[] = [];
  const waiting = new Set<() => void>();

  const logFrom = (first: number): typeof log => log.slice(Math.max(0, first - firstRevision));

  const current = (key: Uint8Array, at = revision): StoreEntry | undefined =>
    versions.get(text(key))?.findLast((version) => version.revision <= at)?.entry;

  const change = (key: Uint8Array, value: Uint8Array | undefined): mvccpb.Event => {
    const name = text(key);
    const earlier = versions.get(name) ?? [];
    const before = earlier.at(-1)?.entry;
    const entry: StoreEntry = {
      key,
      value: value ?? new Uint8Array(0),
      modRevision: revision,
      createRevision: before?.createRevision ?? revision,
      version: (before?.version ?? 0) + 1,
    };
    if (earlier.length === 0) unorderedKeys.push(key);
    earlier.push({ revision, entry: value === undefined ? undefined : entry });
    versions.set(name, earlier);
    return {
      type: value === undefined ? 1 : 0,
      kv: { ...entry, lease: 0n },
      prevKv: before && { ...before, lease: 0n },
    };
  };

  const commit = (changes: OtherKeys["changes"]): number => {
    // As in etcd, deleting a key that does not exist changes nothing.
    const effective = changes.filter(
      ({ key, value }) => value !== undefined || versions.get(key)?.at(-1)?.entry !== undefined,
    );
    if (effective.length === 0) return revision;
    revision++;
    const events = effective.map(({ key, value }) => change(utf8(key), value));
    const cause = causes.at(-1);
    log.push({ revision, cause, events });
    onChange({
      revision,
      term: 1,
      prev: new Map(),
      cause: cause === undefined ? undefined : utf8(JSON.stringify(cause)),
      events: events.map((event) => ({ ...entryIn(event), type: event.type === 1 ? "delete" : "put" })),
    });
    for (const wake of waiting) wake();
    return revision;
  };

  const keysBetween = (from: Uint8Array, end: Uint8Array): readonly Uint8Array[] => {
    for (const key of unorderedKeys.splice(0)) keys.splice(firstFrom(keys, key), 0, key);
    return keys.slice(firstFrom(keys, from), end[0] === 0 ? undefined : firstFrom(keys, end));
  };

  const rangeSince = async (
    oldest: number,
    from: Uint8Array,
    end: Uint8Array,
    options: StoreRangeOptions,
  ): Promise<StoreRange> => {
    const at = options.revision === undefined || options.revision === 0 ? revision : options.revision;
    if (at < oldest) throw new AppError("store.compacted", "compacted");
    if (at > revision) throw new AppError("store.future", "future");
    const inside = end.length === 0 ? [from] : keysBetween(from, end);
    const entries = inside.flatMap((key) => keptAt(key, at) ?? []);
    const limit = options.mayEndEarly === true ? countOfResponse(entries, options.limit) : (options.limit ?? 0);
    return {
      entries: options.countOnly === true ? [] : limit > 0 ? entries.slice(0, limit) : entries,
      count: entries.length,
      revision,
    };
  };

  const range: EtcdClient["range"] = (from, end, options = {}) => rangeSince(compacted, from, end, options);

  /** The next version that is kept stands for a thinned one. */
  const keptAt = (key: Uint8Array, at: number): StoreEntry | undefined => {
    const entry = current(key, at);
    if (entry === undefined || !thinned.has(entry.modRevision)) return entry;
    return versions.get(text(key))?.find((later) => later.revision > at && !thinned.has(later.revision))?.entry;
  };

  const isKept = (at: number, isArchived = false): boolean =>
    at > (isArchived ? archivedFrom : compacted) && !thinned.has(at);

  const expireSecrets = (until: number): void => {
    for (const { revision: at, events } of log) {
      // A Secret is always the first key of its revision.
      const prevKv = events[0]?.prevKv;
      if (at > until || prevKv === undefined || !text(prevKv.key).startsWith(secretsPrefix)) continue;
      const written = log[prevKv.modRevision - firstRevision]?.events[0]?.kv;
      for (const kv of [prevKv, written, current(prevKv.key, at - 1)])
        Object.assign(kv ?? {}, { value: new Uint8Array(0) });
    }
  };

  const holds = (condition: OtherKeys["conditions"][number]): boolean => {
    const entry = versions.get(condition.key)?.at(-1)?.entry;
    switch (condition.kind) {
      case "revision":
        return (entry?.modRevision ?? 0) === condition.revision;
      case "value":
        return entry !== undefined && equalBytes(entry.value, condition.value);
      case "none-created": {
        const prefix = utf8(condition.key);
        return keysBetween(prefix, prefixEnd(prefix)).every(
          (key) => (current(key)?.createRevision ?? 0) <= condition.revision,
        );
      }
    }
  };

  const write = (
    key: string,
    { value, expected, how }: { value: Uint8Array | undefined; expected: number; how: StoreWriteOptions | undefined },
  ): StoreWrite => {
    causes.push(how?.cause);
    const before = versions.get(key)?.at(-1)?.entry;
    if ((before?.modRevision ?? 0) !== expected) return { ok: false, current: before, revision };
    if (how?.guard?.holds(current(utf8(how.guard.key))) === false) throw new AppError("store.fenced", how.guard.key);
    if (how?.conditions?.every(holds) === false) return { ok: false, current: before, revision };
    return { ok: true, revision: commit([{ key, value }, ...(how?.changes ?? [])]) };
  };

  return {
    causes,
    compact: async (at) => {
      compacted = archivedFrom = at;
    },
    archive: (at) => {
      compacted = at;
    },
    expireSecrets,
    thin: (revisions) => {
      for (const at of revisions) thinned.add(at);
    },
    history: {
      scan: async (after, { archived, until } = {}) => ({
        revisions: logFrom(after + 1)
          .filter((item) => item.revision <= (until || revision) && isKept(item.revision, archived))
          .map(({ events, cause, ...item }) => ({
            ...item,
            cause: encodeCause(cause),
            keys: events.map((event) => ({
              key: entryIn(event).key,
              version: event.type === 1 ? 0 : entryIn(event).version,
            })),
          })),
        currentRevision: revision,
        compactedRevision: compacted,
        archivedFrom,
        hasArchive: true,
        lineageId: "0",
        thinnedRevision: Math.max(0, ...thinned),
      }),
      range: async (from, end, options) => ({
        ...(await rangeSince(archivedFrom, from, end, options)),
        isUncounted: true,
      }),
      revisions: async (wanted, { archived } = {}) =>
        wanted
          .toSorted((a, b) => a - b)
          .flatMap((at) => (isKept(at, archived) ? (log[at - firstRevision] ?? []) : []))
          .map((item) => ({ ...item, cause: encodeCause(item.cause) })),
      erase: async (erasures) => {
        for (const { key, replacement } of erasures) {
          const keys = erasesPrefix(utf8(key)) ? [...versions.keys()].filter((one) => one.startsWith(key)) : [key];
          for (const erased of keys) {
            const kept = current(utf8(erased));
            for (const { entry } of versions.get(erased) ?? [])
              if (entry !== undefined && entry !== kept) entry.value.set(erasedValue(entry.value.length, replacement));
          }
        }
        causes.push(undefined);
        return commit(erasures.map(({ key, replacement }) => ({ key: erasuresPrefix + key, value: replacement })));
      },
      pendingErasure: async () => [],
      createPlain: async (key, value, cause) => write(key, { value, expected: 0, how: { cause } }).ok,
    },
    range,
    get: async (key, options) => ({ entry: (await range(utf8(key), new Uint8Array(0), options)).entries[0], revision }),
    revision: async () => revision,
    create: async (key, value, how) => write(key, { value, expected: 0, how }),
    update: async (key, value, expected, how) => write(key, { value, expected, how }),
    delete: async (key, expected, how) => write(key, { value: undefined, expected, how }),
    grantLease: async () => 1n,
    renewLease: async () => true,
    watch: async (options, handler, scope) => {
      if (options.startRevision < compacted) return { kind: "compacted", revision: compacted };
      let next = options.startRevision;
      while (!scope.stopped) {
        for (const { revision: at, events } of logFrom(next)) {
          const inside = events.filter((event) => {
            const { key } = entryIn(event);
            return (
              compareBytes(key, options.key) >= 0 &&
              (options.rangeEnd[0] === 0 || compareBytes(key, options.rangeEnd) < 0)
            );
          });
          if (inside.length > 0) await handler.events(inside);
          next = at + 1;
          if (scope.stopped) return { kind: "stopped" };
        }
        handler.progress?.(next - 1);
        if (scope.stopped) break;
        await new Promise<void>((resolve) => {
          const forget = scope.onStop(resolve);
          const wake = (): void => {
            waiting.delete(wake);
            forget();
            resolve();
          };
          waiting.add(wake);
        });
      }
      return { kind: "stopped" };
    },
    progressIsTrue: async () => true,
    rotation: () => () => {
      throw new AppError("net.unreachable", "the memory store has no channels");
    },
    close: () => undefined,
  };
}

function entryIn({ kv }: mvccpb.Event): mvccpb.KeyValue {
  return must(kv, "an event has a key");
}

function encodeCause(cause: unknown): Uint8Array {
  return utf8(JSON.stringify(cause ?? {}));
}

/** The position of the first of the ordered keys that is not below `key`. */
function firstFrom(keys: readonly Uint8Array[], key: Uint8Array): number {
  return firstPassing(0, keys.length, (at) => compareBytes(must(keys[at], "the position is in the list"), key) >= 0);
}

/** Like the store's History service, a response ends with the value that reaches a megabyte. */
function countOfResponse(entries: readonly StoreEntry[], limit = 0): number {
  let bytes = 0;
  const last = entries.findIndex(({ value }, i) => (bytes += value.length) >= 1024 * 1024 || i + 1 === limit);
  return last + 1;
}
