// The change feed of key prefixes in a standalone store. It reads the store's History service, which has the authors and
// the archive. Watches only tell it when to read.
import {
  compareBytes,
  encodeBase64,
  keyAfter,
  must,
  prefixEnd,
  startsWithBytes,
  strictText,
  utf8,
} from "@keelson/base";
import type { ConnectedEtcdClient } from "@keelson/etcd-client";
import { parseCause, readBatch } from "@keelson/history";
import type { Clock, Scope } from "@keelson/ports";
import { mvccpb, secretsPrefix, storepb } from "@keelson/wire";
import { type Position, resumePosition, scopeFingerprint } from "./cursor.ts";
import { type ChangePage, type EntryChange, type FeedLog, type FeedView, readFeed, type SnapshotPage } from "./feed.ts";
import type { FeedSource } from "./follow.ts";
import { pageValueBytesMax } from "./limits.ts";

export type StoreFeedOptions = {
  readonly store: ConnectedEtcdClient;
  readonly clock: Clock;
  /** With none, the feed has all keys. */
  readonly prefixes: readonly string[];
  /** Also sends the values of Kubernetes' Secrets, if the store has any. */
  readonly showSecrets: boolean;
};

const secretsKey = utf8(secretsPrefix);

export function storeSource(options: StoreFeedOptions): FeedSource {
  return (cursor, scope) => readFeed(new StoreLog(options, scope), resumePosition(cursor));
}

class StoreLog implements FeedLog {
  readonly clock: Clock;
  readonly #options: StoreFeedOptions;
  readonly #scope: Scope;
  readonly #fingerprint: string;
  /** They are in key order, and none contains another. */
  readonly #prefixes: readonly Uint8Array[];
  /** The lineage on which the watches were started. */
  #watched: string | undefined;
  /** The watches no longer report changes, after a compaction or a restore. The reader then opens a new log. */
  #isStale = false;
  #latestChange = 0;
  #wake: (() => void) | undefined;

  constructor(options: StoreFeedOptions, scope: Scope) {
    const given = options.prefixes.length === 0 ? [""] : [...new Set(options.prefixes)];
    const outermost = given.filter((prefix) => !given.some((other) => other !== prefix && prefix.startsWith(other)));
    this.clock = options.clock;
    this.#options = options;
    this.#scope = scope;
    this.#prefixes = outermost.map((prefix) => utf8(prefix)).sort(compareBytes);
    this.#fingerprint = scopeFingerprint([
      ...outermost.map((one) => `prefix=${one}`),
      `secrets=${options.showSecrets}`,
    ]);
    scope.onStop(() => this.#wake?.());
  }

  isOpen(): boolean {
    return !this.#scope.stopped && !this.#isStale;
  }

  async view(): Promise<FeedView> {
    // This range is empty, so the store only reports where it stands.
    const { lineageId, currentRevision } = await this.#scan(Number.MAX_SAFE_INTEGER, 1);
    if (this.#watched !== undefined && this.#watched !== lineageId) this.#isStale = true;
    return {
      lineage: lineageId,
      scope: this.#fingerprint,
      head: currentRevision,
      snapshot: (revision, afterKey) => this.#snapshot(revision, afterKey),
      changes: async (after) => (after === currentRevision ? { changes: [], through: after } : this.#changes(after)),
    };
  }

  async changed(position: Position, timeoutMs: number): Promise<void> {
    if (this.#watched === undefined) this.#watch(position);
    if (this.#latestChange > position.revision || !this.isOpen()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.clock.after(timeoutMs, resolve);
    this.#wake = resolve;
    await promise;
    timer.cancel();
  }

  #watch({ lineage, revision }: Position): void {
    this.#watched = lineage;
    const events = (batch: readonly mvccpb.Event[]): void => {
      this.#latestChange = Math.max(this.#latestChange, batch.at(-1)?.kv?.modRevision ?? 0);
      this.#wake?.();
    };
    for (const prefix of this.#prefixes)
      this.#scope.run("watch", async (scope) => {
        await this.#options.store.watch({ ...rangeOfPrefix(prefix), startRevision: revision + 1 }, { events }, scope);
        this.#isStale = true;
      });
  }

  #scan(after: number, until = 0): Promise<storepb.ScanResponse> {
    return must(this.#options.store.history, "a connected client has it").scan(after, { archived: true, until });
  }

  async #snapshot(revision: number, afterKey: Uint8Array): Promise<SnapshotPage> {
    for (const prefix of this.#prefixes) {
      const isBegun = startsWithBytes(afterKey, prefix);
      if (!isBegun && compareBytes(prefix, afterKey) < 0) continue;
      const request = { ...rangeOfPrefix(prefix), ...(isBegun && { key: keyAfter(afterKey) }), revision };
      const { kvs } = await this.#options.store.call((channel, { timeoutMs }) =>
        channel.unary(storepb.History.Range, request, { timeoutMs }),
      );
      const entries = kvs.map((kv) => ({ key: kv.key, names: bytesField("key", kv.key), after: this.#version(kv) }));
      if (entries.length > 0) return { entries, last: entries.at(-1)?.key };
    }
    return { entries: [], last: undefined };
  }

  async #changes(after: number): Promise<ChangePage | undefined> {
    const scanned = (await this.#scan(after)).revisions;
    // Revisions are consecutive, so a missing one was compacted or thinned.
    if (scanned.at(-1)?.revision !== after + scanned.length) return undefined;
    const wanted = scanned.filter(({ keys }) => keys.some(({ key }) => this.#includes(key))).map((one) => one.revision);
    const changes: EntryChange[] = [];
    let bytes = 0;
    while (wanted.length > 0 && bytes < pageValueBytesMax) {
      const request = { revisions: wanted.slice(0, readBatch), bytesMax: pageValueBytesMax, archived: true };
      const { revisions, remaining } = await this.#options.store.call((channel, { timeoutMs }) =>
        channel.unary(storepb.History.Revisions, request, { timeoutMs }),
      );
      if (revisions.length === 0 || revisions.length + remaining < request.revisions.length) return undefined;
      wanted.splice(0, revisions.length);
      for (const stored of revisions) {
        for (const change of this.#changesIn(stored)) changes.push(change);
        for (const { kv, prevKv } of stored.events) bytes += (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
      }
    }
    const [firstUnread] = wanted;
    return { changes, through: firstUnread === undefined ? after + scanned.length : firstUnread - 1 };
  }

  *#changesIn({ revision, cause: storedCause, events }: storepb.StoredRevision): Generator<EntryChange> {
    const cause = parseCause(storedCause);
    for (const { type: eventType, kv, prevKv } of events) {
      if (kv === undefined || !this.#includes(kv.key)) continue;
      const type = eventType === mvccpb.EventType.DELETE ? "delete" : kv.version === 1 ? "create" : "update";
      const before = prevKv && this.#version(prevKv);
      const after = type === "delete" ? undefined : this.#version(kv);
      yield { type, revision, key: kv.key, names: bytesField("key", kv.key), cause, before, after };
    }
  }

  #includes(key: Uint8Array): boolean {
    return this.#prefixes.some((prefix) => startsWithBytes(key, prefix));
  }

  #version({ key, value, createRevision, modRevision, version, lease }: mvccpb.KeyValue): object {
    const isHidden = !this.#options.showSecrets && startsWithBytes(key, secretsKey);
    const contents = isHidden ? { isHidden } : bytesField("value", value);
    return { ...contents, createRevision, modRevision, version, lease: lease === 0n ? undefined : String(lease) };
  }
}

/** In etcd's API, a zero byte as both the key and the end stands for all keys. */
function rangeOfPrefix(prefix: Uint8Array): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  if (prefix.length === 0) return { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  return { key: prefix, rangeEnd: prefixEnd(prefix) };
}

/** UTF-8 stays text. Other bytes go into a field of another name, so that neither is mistaken for the other. */
function bytesField(name: string, bytes: Uint8Array): Readonly<Record<string, string>> {
  const decoded = strictText(bytes);
  return decoded === undefined ? { [`${name}Base64`]: encodeBase64(bytes) } : { [name]: decoded };
}
