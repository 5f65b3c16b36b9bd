// Fills an empty state from an etcd database. Compacted history holds the last change of each key and becomes the
// initial state. Every later revision is replayed as a transaction, so the event log, previous values and counts are
// the same as if this store had written them.
import { AppError, assert, byteString, emptyBytes } from "@keelson/base";
import { type BoltFile, type BoltReading, type BoltRow, openBolt, readBucket } from "@keelson/bolt";
import { type Generation, keyBytesMax, type LeaseChange } from "@keelson/mvcc";
import type { OrderedStorage } from "@keelson/ports";
import { mvccpb, resourceOfKey, type storepb, WireError } from "@keelson/wire";
import type { DatabaseLoader, LoadOptions } from "../contract.ts";
import { withKey, withoutKey, withStoredKey } from "../keys-hash.ts";
import { importUnsettledBytes } from "../limits.ts";
import { beginHistory, restoredPosition } from "../new-history.ts";
import { clearState, type StateInstance } from "../state-instance.ts";
import { standInForCompacted } from "./compacted-delete.ts";
import { bucketNames, decodeRowName, encodeRowName, nameOf, type RowName } from "./names.ts";
import { compactionOf, decodeAuth, decodeLease, originOf, type SmallBuckets } from "./small-buckets.ts";

/** A change whose revision is not complete yet. */
interface Waiting extends RowName {
  readonly kv: mvccpb.KeyValue;
}

export interface DatabaseLoadOptions extends Required<LoadOptions> {
  /** Runs inside the last write and returns the generation that was replaced. */
  readonly makeCurrent: () => Generation;
}

export class EtcdDatabaseLoader implements DatabaseLoader {
  readonly #storage: OrderedStorage;
  readonly #state: StateInstance;
  readonly #options: DatabaseLoadOptions;
  /** Earlier revisions are not replayed. etcd keeps the changes of this one, so that a watch can start there. */
  #compacted = 0;
  #revision = 1;
  #waiting: Waiting[] = [];
  #written = 0;
  #complete = false;
  #auth: storepb.AuthDump | undefined;
  readonly #added: mvccpb.KeyValue[] = [];
  #parent: storepb.Lineage | undefined;
  #timelineEnds: readonly storepb.TimelineEnd[] = [];
  /** The hash of the keys that the store had at `#revision`; undefined if nothing says it. */
  #keysHash: number | undefined;

  constructor(storage: OrderedStorage, state: StateInstance, options: DatabaseLoadOptions) {
    this.#storage = storage;
    this.#state = state;
    this.#options = options;
  }

  *read(fileBytes: number): BoltReading<void> {
    const file = yield* openBolt(fileBytes);
    const small = yield* smallBuckets(file);
    const { finished, scheduled } = compactionOf(small.get(bucketNames.meta) ?? []);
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
    const keys = file.buckets.find(({ name }) => nameOf(name) === bucketNames.key);
    if (keys !== undefined) yield* readBucket(file, keys, (rows) => this.#write(() => this.#take(rows)));
    this.#write(() => this.#endRevision());
    this.#revision = Math.max(this.#revision, this.#compacted);
    this.#write(() => {
      const origin = originOf(small.get(bucketNames.meta) ?? []);
      this.#parent = origin?.lineage;
      // At another revision, etcd has written to the database since this store did.
      if (origin?.revision === this.#revision) this.#keysHash = origin.keysHash;
    });
    this.#complete = true;
  }

  takeWritten(): number {
    const written = this.#written;
    this.#written = 0;
    return written;
  }

  replaceAuth(auth: storepb.AuthDump): void {
    assert(!this.#complete, "the database is not read yet");
    this.#auth = auth;
  }

  addLease(id: bigint, ttlSeconds: number): void {
    const { leases } = this.#state;
    if (leases.get(id) !== undefined) return;
    this.#write(() => leases.put({ id, grantedTtlSeconds: ttlSeconds, deadlineMs: 1000 * ttlSeconds }));
  }

  replaceParent(parent: storepb.Lineage): void {
    assert(this.#complete, "the whole database was read");
    this.#parent = parent;
    this.#timelineEnds = parent.timelineEnds;
  }

  replay(revision: number, changes: readonly mvccpb.KeyValue[], replaced?: readonly mvccpb.KeyValue[]): void {
    assert(this.#complete, "the whole database was read");
    if (revision !== this.#revision + 1) throw badDatabase(`revision ${revision} does not follow ${this.#revision}`);
    if (replaced === undefined) this.#keysHash = undefined;
    else {
      const written = changes.filter(({ version }) => version > 0);
      this.#keysHash = written.reduce(withKey, replaced.reduce(withoutKey, this.#keysHash ?? this.#hashOfLoaded()));
    }
    const rows = changes.map((kv, sub) => ({
      key: encodeRowName({ revision, sub, deleted: kv.version === 0 }),
      value: mvccpb.KeyValue.encode(kv),
    }));
    this.#write(() => {
      this.#take(rows);
      this.#endRevision();
    });
  }

  addKey(key: Uint8Array, value: Uint8Array): void {
    assert(this.#options.rebirth.markCompacted, "no history is kept that would lack the key");
    const revision = this.#revision;
    this.#added.push({ key, value, createRevision: revision, modRevision: revision, version: 1, lease: 0n });
  }

  finish(): void {
    assert(this.#complete, "the whole database was read");
    const { rebirth } = this.#options;
    if (rebirth.skipHashCheck !== true && this.#keysHash !== undefined && this.#keysHash !== this.#hashOfLoaded())
      throw badDatabase(`the keys at revision ${this.#revision} do not have the hash that they had in the store`);
    const old = this.#storage.write(() => {
      for (const kv of this.#added) this.#settle({ revision: kv.modRevision, sub: 0, deleted: false }, kv);
      const compactedRevision = this.#compacted === 0 ? -1 : this.#compacted;
      const meta = { ...this.#state.store.meta(), revision: this.#revision, compactedRevision };
      beginHistory(this.#state, { lineage: this.#parent, meta, timelineEnds: this.#timelineEnds }, rebirth);
      return this.#options.makeCurrent();
    });
    clearState(this.#storage, old);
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
      this.#storage.write(() => {
        body();
        if (store.unsettledBytes >= importUnsettledBytes) store.settle();
      });
    } catch (error) {
      if (error instanceof WireError) throw badDatabase(error.message);
      throw error;
    }
  }

  #take(rows: Iterable<BoltRow>): void {
    for (const { key, value } of rows) {
      this.#written += value.length;
      const name = decodeRowName(key);
      const kv = mvccpb.KeyValue.decode(value);
      if (!name.deleted && kv.key.length > 0 && kv.modRevision !== name.revision)
        throw badDatabase(`revision ${name.revision} holds a change of revision ${kv.modRevision}`);
      if (kv.lease < 0n) throw badDatabase(`lease id ${kv.lease} is not positive`);
      if (kv.key.length > keyBytesMax)
        throw badDatabase(`a key of ${kv.key.length} bytes is longer than ${keyBytesMax}`);
      if (name.revision !== this.#revision) this.#endRevision();
      this.#revision = name.revision;
      // An empty row only raises the revision, see `etcdutl snapshot restore --bump-revision`.
      if (kv.key.length === 0) continue;
      if (this.#options.rebirth.markCompacted || name.revision < this.#compacted) this.#settle(name, kv);
      else this.#waiting.push({ ...name, kv: copied(kv) });
    }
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
    const [first] = this.#waiting;
    if (first === undefined) return;
    const { store, leases } = this.#state;
    const puts = this.#waiting.filter(({ deleted }) => !deleted);
    if (puts.length > 1 && new Set(puts.map(({ kv }) => byteString(kv.key))).size < puts.length)
      throw badDatabase(`revision ${first.revision} puts a key twice`);
    if (first.revision === this.#compacted)
      for (const { kv, deleted } of this.#waiting)
        if (deleted && store.tables.current.get(kv.key) === undefined)
          store.replaceCurrent(standInForCompacted(kv.key, first.revision));
    store.skipTo(first.revision - 1);
    const txn = store.begin({ term: restoredPosition.term, cause: emptyBytes });
    for (const { kv, deleted } of this.#waiting) {
      if (deleted) txn.drop(kv.key);
      else txn.take(kv);
    }
    leases.reattach(txn.takeLeaseChanges());
    store.commit();
    this.#waiting = [];
  }
}

function* smallBuckets(file: BoltFile): BoltReading<SmallBuckets> {
  const small = new Map<string, readonly BoltRow[]>();
  for (const bucket of file.buckets) {
    const name = nameOf(bucket.name);
    if (name === bucketNames.key) continue;
    const rows: BoltRow[] = [];
    yield* readBucket(file, bucket, (page) => {
      for (const { key, value } of page) rows.push({ key: key.slice(), value: value.slice() });
    });
    small.set(name, rows);
  }
  return small;
}

/** Copies the key-value, because the page's buffer belongs to the caller. */
function copied(kv: mvccpb.KeyValue): mvccpb.KeyValue {
  return { ...kv, key: kv.key.slice(), value: kv.value.slice() };
}

function badDatabase(problem: string): AppError {
  return new AppError("state.bad-database", `the database cannot be imported: ${problem}`);
}
