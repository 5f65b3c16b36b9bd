// The store in memory, for tests: revisions, history, compaction, watches. Written changes are handed to `onChange`, which
// a test may delay to make the cache lag behind.
import { AppError, compareBytes, must, text, utf8 } from "@keelson/base";
import type {
  EtcdClient,
  StoreEntry,
  StoreRange,
  StoreRangeOptions,
  StoreWrite,
  StoreWriteOptions,
} from "@keelson/feeds";
import type { mvccpb, RevisionRecord } from "@keelson/wire";

/** `entry` is undefined for a deletion. */
type Version = { readonly revision: number; readonly entry: StoreEntry | undefined };

export type MemoryStore = EtcdClient & {
  readonly causes: unknown[];
};

/** The revision of the first change. */
const firstRevision = 2;
const space = 0x20;

export function createMemoryStore(onChange: (record: RevisionRecord) => void): MemoryStore {
  let revision = 1;
  let compacted = 0;
  const log: { readonly revision: number; readonly event: mvccpb.Event; readonly cause: Uint8Array }[] = [];
  const versions = new Map<string, Version[]>();
  /** Every key that was ever written, in order. */
  const keys: Uint8Array[] = [];
  const causes: unknown[] = [];
  const waiting = new Set<() => void>();

  const current = (key: Uint8Array, at = revision): StoreEntry | undefined =>
    versions.get(text(key))?.findLast((version) => version.revision <= at)?.entry;

  const change = (key: Uint8Array, value: Uint8Array | undefined): number => {
    const before = current(key);
    revision++;
    const entry: StoreEntry = {
      key,
      value: value ?? new Uint8Array(0),
      modRevision: revision,
      createRevision: before?.createRevision ?? revision,
      version: (before?.version ?? 0) + 1,
    };
    const earlier = versions.get(text(key)) ?? [];
    if (earlier.length === 0) keys.splice(firstFrom(keys, key), 0, key);
    earlier.push({ revision, entry: value === undefined ? undefined : entry });
    versions.set(text(key), earlier);
    const kv = { ...entry, lease: 0n };
    log.push({
      revision,
      cause: utf8(JSON.stringify(causes.at(-1) ?? {})),
      event: {
        type: value === undefined ? 1 : 0,
        kv,
        prevKv: before === undefined ? undefined : { ...before, lease: 0n },
      },
    });
    const type = value === undefined ? "delete" : "put";
    onChange({ revision, term: 1, prev: new Map(), cause: undefined, events: [{ ...kv, type }] });
    for (const wake of waiting) wake();
    return revision;
  };

  const range = async (from: Uint8Array, end: Uint8Array, options: StoreRangeOptions = {}): Promise<StoreRange> => {
    const at = options.revision === undefined || options.revision === 0 ? revision : options.revision;
    if (at < compacted) throw new AppError("store.compacted", "compacted");
    if (at > revision) throw new AppError("store.future", "future");
    const inside =
      end.length === 0 ? [from] : keys.slice(firstFrom(keys, from), end[0] === 0 ? undefined : firstFrom(keys, end));
    const entries = inside.flatMap((key) => current(key, at) ?? []);
    const limit = options.limit ?? 0;
    return {
      entries: options.countOnly === true ? [] : limit > 0 ? entries.slice(0, limit) : entries,
      count: entries.length,
      revision,
    };
  };

  const write = (
    key: string,
    { value, expected, how }: { value: Uint8Array | undefined; expected: number; how: StoreWriteOptions | undefined },
  ): StoreWrite => {
    causes.push(how?.cause);
    const before = current(utf8(key));
    if ((before?.modRevision ?? 0) !== expected) return { ok: false, current: before, revision };
    if (how?.guard?.holds(current(utf8(how.guard.key))) === false) throw new AppError("store.fenced", how.guard.key);
    return { ok: true, revision: change(utf8(key), value) };
  };

  return {
    causes,
    compact: async (at) => {
      compacted = at;
    },
    history: {
      scan: async (after) => ({
        revisions: log
          .filter((item) => item.revision > Math.max(after, compacted))
          .map(({ event, ...item }) => {
            const kv = must(event.kv, "an event has a key");
            return { ...item, keys: [{ key: kv.key, version: event.type === 1 ? 0 : kv.version }] };
          }),
        currentRevision: revision,
        compactedRevision: compacted,
      }),
      revisions: async (wanted) =>
        wanted
          .toSorted((a, b) => a - b)
          .flatMap((at) => (at > compacted ? (log[at - firstRevision] ?? []) : []))
          .map(({ event, ...item }) => ({ ...item, events: [event] })),
      erase: async (key, replacement) => {
        const kept = current(utf8(key));
        for (const { entry } of versions.get(key) ?? [])
          if (entry !== undefined && entry !== kept) entry.value.fill(space).set(replacement);
      },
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
        for (const { revision: at, event } of log.filter((item) => item.revision >= next)) {
          const key = must(event.kv, "an event has a key").key;
          const inside =
            compareBytes(key, options.key) >= 0 &&
            (options.rangeEnd[0] === 0 || compareBytes(key, options.rangeEnd) < 0);
          if (inside) await handler.events([event]);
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
      throw new AppError("test.no-channel", "the memory store has no channels");
    },
    close: () => undefined,
  };
}

/** The position of the first of the ordered keys that is not below `key`. */
function firstFrom(keys: readonly Uint8Array[], key: Uint8Array): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (compareBytes(must(keys[middle], "the position is in the list"), key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
