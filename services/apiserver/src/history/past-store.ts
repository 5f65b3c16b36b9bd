// Reads the store at any revision that it or its archive keeps. Values are decrypted, and a placeholder stands for an
// erased version, and for a Secret or ConfigMap whose contents are lost.
import { decodeStored, type JsonObject } from "@keelson/api";
import { AppError, startsWithBytes, text, utf8 } from "@keelson/base";
import type { EtcdClient, StoreEntry, StoreHistory, StoreRange, StoreRangeOptions } from "@keelson/etcd-client";
import { bareTypeOf, type HistorySource, placeholderOf, refOfKey, type Scanned, whyLost } from "@keelson/history";
import { isErasedValue, mvccpb, type storepb } from "@keelson/wire";
import { decryptEntry, decryptEvent } from "../encryption/encrypted-store.ts";
import { encryptedPrefix } from "../encryption/provider.ts";
import type { Transformer } from "../encryption/transformer.ts";

export class PastStore implements HistorySource {
  readonly #store: EtcdClient;
  readonly #transformer: Transformer | undefined;
  /** The latest revision that only the archive had. It saves asking the etcd API for earlier ones. */
  #archived = 0;
  /** The store's revision at the last scan. Every request begins with a scan, so its reads need no later one. */
  #scanned = 0;

  /** `store` decrypts what it reads through the etcd API. */
  constructor(store: EtcdClient, transformer: Transformer | undefined) {
    this.#store = store;
    this.#transformer = transformer;
  }

  async scan(after: number, { until = 0 } = {}): Promise<Scanned> {
    const scanned = await historyClientOf(this.#store).scan(after, { archived: true, until });
    this.#scanned = scanned.currentRevision;
    return scanned.hasArchive ? { ...scanned, compactedRevision: scanned.archivedFrom } : scanned;
  }

  async revisions(wanted: readonly number[]): Promise<readonly storepb.StoredRevision[]> {
    const revisions = await historyClientOf(this.#store).revisions(wanted, { archived: true, asOf: this.#scanned });
    return Promise.all(
      revisions.map(async (one) => ({
        ...one,
        events: await Promise.all(one.events.map((event) => this.#open(event))),
      })),
    );
  }

  async get(key: string, options: StoreRangeOptions = {}): ReturnType<EtcdClient["get"]> {
    const { entries, revision } = await this.range(utf8(key), new Uint8Array(0), { ...options, limit: 1 });
    return { entry: entries[0], revision };
  }

  /** With an empty `end`, the one key. */
  async range(from: Uint8Array, end: Uint8Array, options: StoreRangeOptions = {}): Promise<StoreRange> {
    const read = await this.#read(from, end, options);
    return options.keysOnly === true ? read : { ...read, entries: read.entries.map(orPlaceholder) };
  }

  async #read(from: Uint8Array, end: Uint8Array, options: StoreRangeOptions): Promise<StoreRange> {
    const { revision = 0 } = options;
    const [history, transformer] = [this.#store.history, this.#transformer];
    if (history?.range === undefined || revision === 0) return this.#store.range(from, end, options);
    // Only the History service limits the size of a response.
    const isSized = options.mayEndEarly === true;
    if (revision > this.#archived && !isSized) {
      try {
        return await this.#store.range(from, end, options);
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== "store.compacted") throw error;
      }
    }
    const read = await history.range(from, end, options);
    if (!isSized) this.#archived = Math.max(this.#archived, revision);
    if (transformer === undefined) return read;
    return { ...read, entries: await Promise.all(read.entries.map((entry) => decryptEntry(transformer, entry))) };
  }

  async #open(stored: mvccpb.Event): Promise<mvccpb.Event> {
    const { type, kv, prevKv } = this.#transformer ? await decryptEvent(this.#transformer, stored) : stored;
    const isDeletion = type === mvccpb.EventType.DELETE;
    return {
      type,
      kv: kv === undefined || isDeletion ? kv : orPlaceholder(kv),
      prevKv: prevKv && orPlaceholder(prevKv),
    };
  }
}

export function historyClientOf({ history }: EtcdClient): StoreHistory {
  if (history === undefined) throw new AppError("store.no-history", "the store records no causes");
  return history;
}

/** The archive empties an expired value. One that is still encrypted has lost its key. */
function orPlaceholder<Entry extends StoreEntry>(entry: Entry): Entry {
  const { key, value, modRevision: revision } = entry;
  const isErased = isErasedValue(value);
  if (!isErased && value.length > 0 && !startsWithBytes(value, encryptedPrefix)) return entry;
  const ref = refOfKey(text(key));
  if (ref === undefined) return entry;
  const replacement = isErased ? replacementIn(value) : undefined;
  const type =
    replacement === undefined ? bareTypeOf(ref) : { kind: replacement["kind"], apiVersion: replacement["apiVersion"] };
  if (type === undefined) return entry;
  const lost = isErased ? (whyLost(replacement) ?? "erased") : value.length === 0 ? "expired" : "unreadable";
  return { ...entry, value: utf8(JSON.stringify(placeholderOf(ref, { lost, revision, type }))) };
}

/** Empty if the erased value was too short for it. */
function replacementIn(erased: Uint8Array): JsonObject {
  const stored = decodeStored(erased);
  return stored.ok ? stored.object : {};
}
