// The store of the generated month: it numbers the writes, and keeps the live keys and the revisions not yet taken.
import type { ArchivedRevision } from "@keelson/archive";
import type { Prng } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import { mvccpb } from "@keelson/wire";
import { uuid } from "./objects.ts";

const none = new Uint8Array(0);

export class RevisionLog {
  readonly live = new Map<string, mvccpb.KeyValue>();
  /** Of the revisions that were made, by resource: their number and the size of their values. */
  readonly totals = new Map<string, { count: number; bytes: number }>();
  revision = 1;
  /** The last revision that `take` has returned. */
  taken = 1;
  timeMs = 0;
  readonly #prng: Prng;
  #pending: ArchivedRevision[] = [];

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** `path` is below /registry/. Without a value it deletes. Returns the revision. */
  write(path: string, value: string | undefined, cause: WriteCause): number {
    const prevKv = this.live.get(path);
    const revision = ++this.revision;
    const kv = this.#versionOf(path, value, { modRevision: revision, version: (prevKv?.version ?? 0) + 1 });
    if (value === undefined) this.live.delete(path);
    else this.live.set(path, kv);
    const { timeMs } = this;
    this.#pending.push({
      revision,
      timeMs,
      cause: Buffer.from(JSON.stringify({ ...cause, request: uuid(this.#prng), at: timeMs })),
      events: [{ type: mvccpb.EventType[value === undefined ? "DELETE" : "PUT"], kv, prevKv }],
    });
    const resource = path.slice(0, path.indexOf("/"));
    const total = this.totals.get(resource) ?? { count: 0, bytes: 0 };
    this.totals.set(resource, { count: total.count + 1, bytes: total.bytes + kv.value.length });
    return revision;
  }

  /** A revision that thinning would drop gets only its number. */
  skip(): number {
    return ++this.revision;
  }

  /** Makes up for the last skipped write of a key, which is the previous version of its next one. */
  supply(path: string, value: string, numbers: Pick<mvccpb.KeyValue, "modRevision" | "version">): void {
    this.live.set(path, this.#versionOf(path, value, numbers));
  }

  take(): readonly ArchivedRevision[] {
    const taken = this.#pending;
    this.#pending = [];
    this.taken = taken.at(-1)?.revision ?? this.taken;
    return taken;
  }

  #versionOf(
    path: string,
    value: string | undefined,
    { modRevision, version }: Pick<mvccpb.KeyValue, "modRevision" | "version">,
  ): mvccpb.KeyValue {
    const { key = Buffer.from(`/registry/${path}`), createRevision = modRevision } = this.live.get(path) ?? {};
    if (value === undefined) return { key, value: none, createRevision: 0, modRevision, version: 0, lease: 0n };
    return { key, value: Buffer.from(value, "latin1"), createRevision, modRevision, version, lease: 0n };
  }
}
