// The state of a member while it is imported from a running etcd: a snapshot, then one revision after another.
//
// Each member imports a snapshot of its own, so their keys become equal, and nothing else does. `finish` therefore takes
// all the rest from an `ImportEnd`, which is the same on every member.
import { assert, crc32c, emptyBytes, type Init, utf8 } from "@keelson/base";
import { type BoltReading, openBolt } from "@keelson/bolt";
import { currentGeneration } from "@keelson/mvcc";
import type { OrderedStorage } from "@keelson/ports";
import { etcdserverpb, mvccpb, storepb } from "@keelson/wire";
import type { LeaseInfo } from "../contract.ts";
import { encodeLease } from "../lease-store.ts";
import { answerRange } from "../range-request.ts";
import { openState, type StateInstance } from "../state-instance.ts";
import { DatabaseLoader } from "./database-loader.ts";
import { bucketNames } from "./names.ts";
import { replayChanges, standInForCompacted } from "./replay.ts";
import { compactionOf, decodeAuth, readSmallBuckets } from "./small-buckets.ts";

/** What the members agree on at the switch. */
export interface ImportEnd {
  readonly revision: number;
  /**
   * The events of `revision`, with their previous values if etcd had them. It becomes the compacted revision, at which a watch may start:
   * without them, a watcher that had seen only the revision before would miss them unnoticed.
   */
  readonly lastEvents: readonly mvccpb.Event[];
  /** Deadlines count from the start of the new cluster's clock. */
  readonly leases: readonly LeaseInfo[];
  readonly auth: storepb.AuthDump;
  /** The union of the members' `resources`. */
  readonly resources: readonly string[];
}

export class StateImport {
  readonly #storage: OrderedStorage;
  readonly #state: StateInstance;
  readonly #loader: DatabaseLoader;

  /** `storage` must be empty. It holds a usable state only after `finish`. */
  constructor(storage: OrderedStorage) {
    const generation = currentGeneration(storage);
    this.#storage = storage;
    this.#state = openState(storage, generation, { stepSize: undefined });
    // The state is loaded in place, so there is none to replace.
    const target = { storage, generation, install: (complete: () => void) => storage.write(complete) };
    // The caller compares the keys with etcd itself, and a hash would need another scan at the switch.
    const rebirth = { bumpRevision: 0, markCompacted: true, skipHashCheck: true };
    this.#loader = new DatabaseLoader(target, this.#state, rebirth);
  }

  get revision(): number {
    return this.#state.store.revision;
  }

  get keyCount(): number {
    return this.#state.store.keyCount;
  }

  /** The resources of all keys that this import has seen, including deleted ones. */
  get resources(): readonly string[] {
    return [...this.#state.store.heads.keys()];
  }

  /** The leases that keys are attached to, and perhaps some that have ended. */
  get leaseIds(): readonly bigint[] {
    return this.#state.leases.list().map(({ id }) => id);
  }

  /** Loads the keys of a snapshot that is at `revision`. Throws like `DatabaseLoader.read`. */
  *load(fileBytes: number, revision: number): BoltReading<void> {
    this.#loader.replaceAuth({ enabled: false, revision: 1, users: [], roles: [] });
    yield* this.#loader.read(fileBytes);
    this.#state.store.skipTo(revision);
  }

  /** The approximate bytes written since the last call, so that the caller can flush periodically. */
  takeWritten(): number {
    return this.#loader.takeWritten();
  }

  /** Applies all events of the next revision. Throws AppError `state.bad-database`. */
  replay(revision: number, events: readonly mvccpb.Event[]): void {
    const { store, leases } = this.#state;
    const changes = events.flatMap(({ kv }) => kv ?? []);
    this.#loader.replay(revision, changes);
    store.skipTo(revision);
    // Only the IDs matter until `finish`. Unused ones are dropped, since an import may run for days.
    for (const { lease } of changes) if (lease !== 0n) this.#loader.addLease(lease, 0);
    for (const id of new Set(events.map(({ prevKv }) => prevKv?.lease ?? 0n)))
      if (id !== 0n && leases.keys(id, { limit: 1 }).length === 0) this.#storage.write(() => leases.remove(id));
  }

  /** Does one step of freeing the disk space of replaced values. Returns false if there was nothing to do. */
  reclaim(): boolean {
    const { reclaimer } = this.#state.store;
    if (!reclaimer.plan({ isSweeping: false })) return false;
    this.#storage.write(() => reclaimer.step());
    return true;
  }

  /** Reads current key-values from the tables, at least one and about `maxBytes` at most. They are copies. */
  range(
    request: Init<etcdserverpb.RangeRequest>,
    maxBytes = 0,
  ): { readonly kvs: readonly mvccpb.KeyValue[]; readonly more: boolean } {
    const answer = answerRange(this.#state.store, { ...emptyRange, ...request } as etcdserverpb.RangeRequest, {
      skipCount: true,
      maxBytes,
    });
    assert(answer.ok, "the current revision can be read");
    const { kvs, more } = answer.value;
    return { kvs: kvs.map((bytes) => mvccpb.KeyValue.decode(new Uint8Array(bytes))), more };
  }

  /** Makes the storage the state of a new cluster. Its time does not depend on the number of keys. */
  finish(end: ImportEnd): void {
    assert(end.revision === this.revision, "the import is at the agreed revision", { revision: this.revision });
    const { store, leases, auth } = this.#state;
    const before = end.lastEvents.length === 0 ? end.revision : end.revision - 1;
    this.#storage.write(() => {
      for (const { id } of leases.list()) leases.remove(id);
      for (const lease of end.leases) leases.put(lease);
      auth.load(end.auth);
      this.#undo(end.lastEvents);
      for (const resource of end.resources) store.loadHead(resource, before);
      store.load({ ...store.meta(), revision: before, stateHash: hashOfEnd(end) });
      // Unlike `replay`, this records the revision's events.
      const changes = end.lastEvents.flatMap(({ kv }) => (kv ? [{ kv, deleted: kv.version === 0 }] : []));
      replayChanges(this.#state, changes);
    });
    this.#loader.finish();
  }

  #undo(events: readonly mvccpb.Event[]): void {
    const { store, leases } = this.#state;
    for (const { kv, prevKv } of events.toReversed()) {
      if (prevKv !== undefined) leases.reattach([store.replaceCurrent(mvccpb.KeyValue.encode(prevKv))]);
      else if (kv?.version === 0) store.replaceCurrent(standInForCompacted(kv.key, kv.modRevision));
      else if (kv !== undefined) leases.reattach([store.dropCurrent(kv.key)]);
    }
  }
}

const emptyRange = etcdserverpb.RangeRequest.decode(emptyBytes);

/** Members of different switches get different state hashes, which the corruption check would report. */
function hashOfEnd({ revision, leases, auth }: ImportEnd): number {
  const parts = [utf8(`import ${revision}`), storepb.AuthDump.encode(auth), ...leases.map(encodeLease)];
  return parts.reduce((hash, part) => crc32c(part, hash), 0);
}

/** Reads the users, the roles and the compacted revision of an etcd database, and none of its keys. */
export function* readDatabaseSettings(
  fileBytes: number,
): BoltReading<{ readonly auth: storepb.AuthDump; readonly compactedRevision: number }> {
  const file = yield* openBolt(fileBytes);
  const { meta, auth, authUsers, authRoles } = bucketNames;
  const buckets = yield* readSmallBuckets(file, [meta, auth, authUsers, authRoles]);
  const { finished, scheduled } = compactionOf(buckets);
  return { auth: decodeAuth(buckets), compactedRevision: Math.max(finished, scheduled) };
}
