// Fills an empty state from an etcd database. Compacted history holds the last change of each key and becomes the
// initial state. Every later revision is replayed as a transaction, so the events, previous values and counts are
// the same as if this store had written them.
import { AppError, assert, byteString, emptyBytes, text } from "@keelson/base";
import { type BoltReading, type BoltRow, openBolt, readBucket } from "@keelson/bolt";
import { keyBytesMax, type LeaseChange } from "@keelson/mvcc";
import { mvccpb, resourceOfKey, type storepb, WireError } from "@keelson/wire";
import { withKey, withoutKey, withStoredKey } from "../keys-hash.ts";
import { importUnsettledBytes } from "../limits.ts";
import { beginHistory, type Rebirth } from "../new-history.ts";
import type { LoadTarget, StateInstance } from "../state-instance.ts";
import { bucketNames, decodeRowName, encodeRowName, type RowName } from "./names.ts";
import { replayChanges, type ReplayedChange, standInForCompacted } from "./replay.ts";
import { compactionOf, decodeAuth, decodeLease, originOf, readSmallBuckets } from "./small-buckets.ts";

/** The current state is unaffected until `finish`. */
export class DatabaseLoader {
  readonly #target: LoadTarget;
  readonly #state: StateInstance;
  readonly #rebirth: Rebirth;
  /** Earlier revisions are not replayed. etcd keeps the changes of this one, so that a watch can start there. */
  #compacted = 0;
  #revision = 1;
  /** The changes of `#revision` that have been read and not replayed. */
  readonly #waiting: ReplayedChange[] = [];
  #written = 0;
  #complete = false;
  #auth: storepb.AuthDump | undefined;
  readonly #added: mvccpb.KeyValue[] = [];
  #parent: storepb.Lineage | undefined;
  #timelineEnds: readonly storepb.TimelineEnd[] = [];
  /** The hash of the keys that the store had at `#revision`; undefined if nothing says it. */
  #keysHash: number | undefined;

  constructor(target: LoadTarget, state: StateInstance, rebirth: Rebirth) {
    this.#target = target;
    this.#state = state;
    this.#rebirth = rebirth;
  }

  /** Reads a file of that size by yielding byte ranges. Throws AppError `bolt.damaged` or `state.bad-database`. */
  *read(fileBytes: number): BoltReading<void> {
    const file = yield* openBolt(fileBytes);
    const small = yield* readSmallBuckets(file);
    const { finished, scheduled } = compactionOf(small);
    // A compaction that etcd had only started counts too, since it is unknown which rows it had removed.
    this.#compacted = Math.max(finished, scheduled);
    this.#write(() => {
      const { leases, auth } = this.#state;
      for (const { value } of small.get(bucketNames.lease) ?? []) {
        const lease = decodeLease(value);
        if (lease.id <= 0n) throw badDatabase(`lease id ${lease.id} is not positive`);
        leases.put(lease);
      }
      auth.load(this.#auth ?? decodeAuth(small));
    });
    const keys = file.buckets.find(({ name }) => text(name) === bucketNames.key);
    const takeRows = (rows: Iterable<BoltRow>): void => {
      for (const { key, value } of rows) this.#take(decodeRowName(key), value);
    };
    if (keys !== undefined) yield* readBucket(file, keys, (rows) => this.#write(() => takeRows(rows)));
    this.#write(() => this.#endRevision());
    this.#revision = Math.max(this.#revision, this.#compacted);
    this.#write(() => {
      const origin = originOf(small);
      this.#parent = origin?.lineage;
      // At another revision, etcd has written to the database since this store did.
      if (origin?.revision === this.#revision) this.#keysHash = origin.keysHash;
    });
    this.#complete = true;
  }

  /** The approximate bytes written since the last call, so that the caller can flush periodically. */
  takeWritten(): number {
    const written = this.#written;
    this.#written = 0;
    return written;
  }

  /** Before `read`: loads these users and roles instead of the database's. */
  replaceAuth(auth: storepb.AuthDump): void {
    assert(!this.#complete, "the database is not read yet");
    this.#auth = auth;
  }

  /** After `read`: grants a lease with its full TTL, unless it exists. */
  addLease(id: bigint, ttlSeconds: number): void {
    const { leases } = this.#state;
    if (leases.get(id) !== undefined) return;
    this.#write(() => leases.put({ id, grantedTtlSeconds: ttlSeconds, deadlineMs: 1000 * ttlSeconds }));
  }

  /** After `read`: records this store as the parent instead of the database's, together with its `timelineEnds`. */
  replaceParent(parent: storepb.Lineage): void {
    assert(this.#complete, "the whole database was read");
    this.#parent = parent;
    this.#timelineEnds = parent.timelineEnds;
  }

  /**
   * After `read`: applies the next revision. A change with version 0 is a deletion. `replaced` has the key-values that the
   * changes replaced in the store; without it the result is not checked. Throws AppError `state.bad-database` if the
   * revision does not follow the last one.
   */
  replay(revision: number, changes: readonly mvccpb.KeyValue[], replaced?: readonly mvccpb.KeyValue[]): void {
    assert(this.#complete, "the whole database was read");
    if (revision !== this.#revision + 1) throw badDatabase(`revision ${revision} does not follow ${this.#revision}`);
    if (replaced === undefined) this.#keysHash = undefined;
    else {
      const written = changes.filter(({ version }) => version > 0);
      this.#keysHash = written.reduce(withKey, replaced.reduce(withoutKey, this.#keysHash ?? this.#hashOfLoaded()));
    }
    this.#write(() => {
      for (const [sub, kv] of changes.entries())
        this.#take({ revision, sub, deleted: kv.version === 0 }, mvccpb.KeyValue.encode(kv));
      this.#endRevision();
    });
  }

  /** After the last `replay`: `finish` adds this key to its checked result, as if the last revision had created it. */
  addKey(key: Uint8Array, value: Uint8Array): void {
    assert(this.#rebirth.markCompacted, "no history is kept that would lack the key");
    const revision = this.#revision;
    this.#added.push({ key, value, createRevision: revision, modRevision: revision, version: 1, lease: 0n });
  }

  /** Makes what was read current. Throws AppError `state.bad-database` if its keys lack the hash that they had in the store. */
  finish(): void {
    assert(this.#complete, "the whole database was read");
    const rebirth = this.#rebirth;
    if (rebirth.skipHashCheck !== true && this.#keysHash !== undefined && this.#keysHash !== this.#hashOfLoaded())
      throw badDatabase(`the keys at revision ${this.#revision} do not have the hash that they had in the store`);
    this.#target.install(() => {
      for (const kv of this.#added) this.#settle({ revision: kv.modRevision, sub: 0, deleted: false }, kv);
      const compactedRevision = this.#compacted === 0 ? -1 : this.#compacted;
      const meta = { ...this.#state.store.meta(), revision: this.#revision, compactedRevision };
      beginHistory(this.#state, { lineage: this.#parent, meta, timelineEnds: this.#timelineEnds }, rebirth);
    });
  }

  #hashOfLoaded(): number {
    let hash = 0;
    for (const { value } of this.#state.store.tables.current.range(emptyBytes, undefined))
      hash = withStoredKey(hash, value);
    return hash;
  }

  #write(body: () => void): void {
    const { store } = this.#state;
    try {
      this.#target.storage.write(() => {
        body();
        if (store.unsettledBytes >= importUnsettledBytes) store.settle();
      });
    } catch (error) {
      if (error instanceof WireError) throw badDatabase(error.message);
      throw error;
    }
  }

  #take(name: RowName, value: Uint8Array): void {
    this.#written += value.length;
    const kv = mvccpb.KeyValue.decode(value);
    if (!name.deleted && kv.key.length > 0 && kv.modRevision !== name.revision)
      throw badDatabase(`revision ${name.revision} holds a change of revision ${kv.modRevision}`);
    if (kv.lease < 0n) throw badDatabase(`lease id ${kv.lease} is not positive`);
    if (kv.key.length > keyBytesMax) throw badDatabase(`a key of ${kv.key.length} bytes is longer than ${keyBytesMax}`);
    if (name.revision !== this.#revision) this.#endRevision();
    this.#revision = name.revision;
    // An empty row only raises the revision, see `etcdutl snapshot restore --bump-revision`.
    if (kv.key.length === 0) return;
    if (this.#rebirth.markCompacted || name.revision < this.#compacted) this.#settle(name, kv);
    else this.#waiting.push({ kv: copied(kv), deleted: name.deleted });
  }

  /** Loads a change from compacted history. Only its result is kept. */
  #settle(name: RowName, kv: mvccpb.KeyValue): void {
    const { store, leases } = this.#state;
    const value = mvccpb.KeyValue.encode(kv);
    const change: LeaseChange = name.deleted ? store.dropCurrent(kv.key) : store.replaceCurrent(value);
    if (change.from !== change.to) leases.reattach([change]);
    store.loadHead(resourceOfKey(change.key), name.revision);
    // Members restored from different files must get different state hashes.
    store.foldIntoHash(encodeRowName(name));
    store.foldIntoHash(value);
  }

  #endRevision(): void {
    if (this.#waiting.length === 0) return;
    const { store } = this.#state;
    const puts = this.#waiting.filter(({ deleted }) => !deleted);
    if (puts.length > 1 && new Set(puts.map(({ kv }) => byteString(kv.key))).size < puts.length)
      throw badDatabase(`revision ${this.#revision} puts a key twice`);
    if (this.#revision === this.#compacted)
      for (const { kv, deleted } of this.#waiting)
        if (deleted && store.tables.current.get(kv.key) === undefined)
          store.replaceCurrent(standInForCompacted(kv.key, this.#revision));
    store.skipTo(this.#revision - 1);
    replayChanges(this.#state, this.#waiting.splice(0));
  }
}

/** Copies the key-value, because the page's buffer belongs to the caller. */
function copied(kv: mvccpb.KeyValue): mvccpb.KeyValue {
  return { ...kv, key: kv.key.slice(), value: kv.value.slice() };
}

function badDatabase(problem: string): AppError {
  return new AppError("state.bad-database", `the database cannot be imported: ${problem}`);
}
