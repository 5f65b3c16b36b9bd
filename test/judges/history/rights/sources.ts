// Views of the store for an API server's history: one that counts its reads, and one without the hidden changes.
import { text, utf8 } from "@keelson/base";
import type { StoreEntry } from "@keelson/etcd-client";
import { type HistorySource, refOfKey } from "@keelson/history";

/** Calls `onRead` before each read of values, with the number of revisions or keys that it asks for. */
export function observed(source: HistorySource, onRead: (amount: number) => void): HistorySource {
  return {
    scan: (after, options) => source.scan(after, options),
    get: (key, options) => (onRead(1), source.get(key, options)),
    range: (from, end, options) => (onRead(options?.limit || Infinity), source.range(from, end, options)),
    revisions: (wanted) => (onRead(wanted.length), source.revisions(wanted)),
  };
}

const fillerKey = utf8("/registry/filler.example.com/fillers/filler");

/**
 * The history as if every other revision had changed one unrelated object. Namespaces stay, because rights begin with
 * them.
 */
export function onlyRevisions(source: HistorySource, kept: ReadonlySet<number>): HistorySource {
  const isKept = (key: Uint8Array, revision: number): boolean =>
    kept.has(revision) || (refOfKey(text(key))?.resource ?? "namespaces") === "namespaces";
  const isEntryKept = ({ key, modRevision }: StoreEntry): boolean => isKept(key, modRevision);
  return {
    scan: async (after, options) => {
      const scanned = await source.scan(after, options);
      const revisions = scanned.revisions.map((one) => {
        if (one.keys.every(({ key }) => isKept(key, one.revision))) return one;
        const { at } = JSON.parse(text(one.cause)) as { at?: number };
        return { ...one, cause: utf8(JSON.stringify({ at })), keys: [{ key: fillerKey, version: 2 }] };
      });
      return { ...scanned, revisions };
    },
    revisions: (wanted) => source.revisions(wanted),
    get: async (key, options) => {
      const { entry, revision } = await source.get(key, options);
      return { entry: entry && isEntryKept(entry) ? entry : undefined, revision };
    },
    range: async (from, end, options) => {
      const { entries: all, revision } = await source.range(from, end, { ...options, limit: 0 });
      const entries = all.filter(isEntryKept);
      return { entries: entries.slice(0, options?.limit || undefined), count: entries.length, revision };
    },
  };
}
